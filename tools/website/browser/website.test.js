// Tests the built website in Chromium. "make test-website" builds it and runs these tests.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { chromium } from 'playwright-core'
import { checkAccessibility, checkWidth, desktop, patience, phone, visit } from './browser.js'

const build = fileURLToPath(new URL('../../../build/', import.meta.url))

// The sitemap lists all pages. The start page has the shortest path.
const pages = [...readFileSync(`${build}website/sitemap.xml`, 'utf8').matchAll(/<loc>(.*?)<\/loc>/g)]
  .map(([, url]) => new URL(url).pathname)
  .sort((a, b) => a.length - b.length)
const home = pages[0]

const typical = ['', 'docs/start/', 'docs/troubleshooting/']

let server, browser, origin

before(async () => {
  server = createServer(serve).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  origin = `http://127.0.0.1:${server.address().port}`
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM, timeout: patience })
})

after(async () => {
  await browser?.close()
  server?.close()
})

const types = { css: 'text/css', html: 'text/html; charset=utf-8', js: 'text/javascript', json: 'application/json', svg: 'image/svg+xml', txt: 'text/plain' }

async function serve(request, response) {
  const path = decodeURI(new URL(request.url, 'http://localhost').pathname).slice(home.length)
  const file = path === '' || path.endsWith('/') ? `${path}index.html` : path
  try {
    const content = await readFile(`${build}website/${file}`)
    response.writeHead(200, { 'Content-Type': types[file.split('.').pop()] ?? 'application/octet-stream' }).end(content)
  } catch {
    response.writeHead(404).end()
  }
}

test('all pages are accessible, and fit on a phone with all commands', async () => {
  const context = await browser.newContext(desktop)
  const waiting = [...pages]
  const checkWaiting = async () => {
    for (let path = waiting.shift(); path; path = waiting.shift()) {
      // The sidebar has most elements of a page, and is the same everywhere.
      const checked = typical.includes(path.slice(home.length)) ? [] : ['.hextra-sidebar-container']
      await visit(context, origin + path, async (page) => {
        await checkAccessibility(page, ...checked)
        await page.setViewportSize(phone.viewport)
        await checkWidth(page)
        const hidden = await page.$$eval('pre:has(code.language-sh)', (all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.innerText))
        assert.deepEqual(hidden, [], page.url())
      })
    }
  }
  await Promise.all([checkWaiting(), checkWaiting()])
})

test('typical pages are accessible on a phone in dark colors', async () => {
  const context = await browser.newContext(phone)
  for (const path of typical) await visit(context, origin + home + path, (page) => checkAccessibility(page))
})

test('build/screenshots shows typical pages on a phone and on a desktop, in light and dark colors', async () => {
  mkdirSync(`${build}screenshots`, { recursive: true })
  for (const { viewport } of [phone, desktop]) {
    for (const colorScheme of ['light', 'dark']) {
      const context = await browser.newContext({ viewport, colorScheme })
      for (const path of typical) {
        const name = path.split('/').at(-2) ?? 'home'
        await visit(context, origin + home + path, (page) => page.screenshot({ path: `${build}screenshots/${name}-${viewport.width}-${colorScheme}.png` }))
      }
    }
  }
})

test('llms.txt lists all pages', () => {
  const text = readFileSync(`${build}website/llms.txt`, 'utf8')
  assert.deepEqual(pages.filter((path) => path !== home && !text.includes(`${path})`)), [])
})

test('the start page is small, and nothing moves while it loads', async () => {
  const bodies = []
  const page = await browser.newPage(phone)
  page.setDefaultTimeout(patience)
  await page.addInitScript(() => {
    window.shifts = []
    new PerformanceObserver((list) => window.shifts.push(...list.getEntries().map((e) => e.value))).observe({ type: 'layout-shift', buffered: true })
  })
  const collect = (response) => bodies.push(response.body())
  page.on('response', collect)
  await page.goto(origin + home, { waitUntil: 'networkidle' })
  // On a busy machine, text can move by a pixel when a script of the theme runs late. Nobody sees that.
  const moved = await page.evaluate(() => window.shifts.reduce((sum, shift) => sum + shift, 0))
  assert.ok(moved < 0.001, `layout shift of ${moved}`)
  // The body of a later response could not be read once the page is closed, and that would fail all tests.
  page.off('response', collect)
  // Web servers compress what they send.
  const size = (await Promise.all(bodies)).reduce((sum, body) => sum + gzipSync(body).length, 0)
  assert.ok(size > 10_000 && size <= 300_000, `the start page loads ${size} bytes`)
  await page.close()
})

// What users type, and the page or section that must be among the first ten links.
const questions = {
  'external ip pending': 'troubleshooting/#external-ip-stays-pending',
  'ping does not work': 'troubleshooting/#ping-does-not-work',
  'how do I see the real client ip': 'how-to/ingress/#client-addresses',
  'fixed address for a service': 'how-to/choose-addresses/#a-fixed-address',
  'share one ip': 'how-to/choose-addresses/#share-an-address',
  'reboot a node': 'how-to/node-maintenance/',
  'k3s': 'start/distributions/#k3s',
  'migrate from metallb': 'migrate/#from-metallbs-manifest',
  'bgp session down': 'troubleshooting/#the-bgp-session-does-not-come-up',
  'NoMatchingAdvertisement': 'troubleshooting/reasons/#nomatchingadvertisement',
  'MetalLBAddressPoolExhausted': 'reference/alerts/#metallbaddresspoolexhausted',
  'which ports must be open in the firewall': 'security/#ports',
  'uninstall': 'upgrade/#remove-everything',
}

test('the search answers what users ask', async () => visit(await browser.newContext(desktop), origin + home, async (page) => {
  await page.keyboard.press('Control+k')
  const input = page.getByRole('combobox')
  for (const [question, answer] of Object.entries(questions)) {
    await input.fill(question)
    const links = page.locator('a[role=option]')
    await links.first().waitFor()
    const first = (await links.evaluateAll((all) => all.map((a) => a.getAttribute('href')))).slice(0, 10)
    assert.ok(first.includes(`${home}docs/${answer}`), `${question}: got ${first.join(' ')}`)
    await input.fill('')
    await links.first().waitFor({ state: 'detached' })
  }
}))
