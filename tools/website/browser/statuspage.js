// Tests the page of "kubectl herald ui" in Chromium. The Go test TestPagesInABrowser serves the pages and runs this file. PAGES has the
// URL of the page for each test cluster.
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { chromium } from 'playwright-core'
import { checkAccessibility, checkWidth, desktop, patience, phone, visit } from './browser.js'

const pages = JSON.parse(process.env.PAGES)
const screenshots = fileURLToPath(new URL('../../../build/screenshots/', import.meta.url))

let browser

before(async () => {
  mkdirSync(screenshots, { recursive: true })
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM, timeout: patience })
})

after(() => browser?.close())

const updates = 'Update when something changes'

// visitStill opens a page that does not replace its content while check reads it.
const visitStill = (context, url, check) =>
  visit(context, url, async (page) => {
    await page.getByLabel(updates).uncheck()
    await check(page)
  })

for (const [name, url] of Object.entries(pages)) {
  test(`the page of the cluster "${name}" is accessible in both color schemes, and fits on a phone`, async () => {
    for (const colorScheme of ['light', 'dark']) {
      const context = await browser.newContext({ ...desktop, colorScheme })
      await visitStill(context, url, async (page) => {
        await checkAccessibility(page)
        await page.screenshot({ path: `${screenshots}status-${name}-${colorScheme}.png`, fullPage: true })
        // "make screenshots" copies this one into the documentation.
        if (name === 'pools') await page.screenshot({ path: `${screenshots}ui-${colorScheme}.png` })
        await page.setViewportSize(phone.viewport)
        await checkWidth(page)
        await page.screenshot({ path: `${screenshots}status-${name}-phone-${colorScheme}.png` })
      })
      await context.close()
    }
  })
}

test('the page of a Service is accessible in both color schemes', async () => {
  for (const [name, service] of [['healthy', 'default/web'], ['pools', 'shop/api'], ['large', 'shop/service-5']]) {
    for (const colorScheme of ['light', 'dark']) {
      const context = await browser.newContext({ ...desktop, colorScheme })
      await visitStill(context, `${pages[name]}why?service=${service}`, async (page) => {
        await checkAccessibility(page)
        await page.screenshot({ path: `${screenshots}status-why-${name}-${colorScheme}.png`, fullPage: true })
      })
      await context.close()
    }
  }
})

test('without JavaScript, the page has the same content and a search', async () => {
  const context = await browser.newContext({ ...desktop, javaScriptEnabled: false })
  await visit(context, pages.large, async (page) => {
    assert.equal(await page.getByLabel(updates).isVisible(), false)
    await page.getByRole('searchbox').fill('service-4711')
    await page.keyboard.press('Enter')
    await page.waitForURL(/search=service-4711/)
    assert.equal(await page.getByRole('link', { name: 'shop/service-4711' }).isVisible(), true)
  })
})

test('an open page shows changes', async () => {
  await visit(await browser.newContext(desktop), pages.changing, async (page) => {
    const first = await page.locator('main').getAttribute('data-state')
    await page.waitForFunction((first) => document.querySelector('main').dataset.state !== first, first)
    assert.equal(await page.getByRole('alert').isVisible(), false)
  })
})

test('a page says that the connection is broken', async () => {
  const context = await browser.newContext(desktop)
  await context.route('**/changes', (route) => route.abort())
  await visit(context, pages.healthy, (page) => page.getByRole('alert').waitFor())
})

test('a keyboard reaches each link and table', async () => {
  await visit(await browser.newContext(desktop), pages.takeover, async (page) => {
    const reached = new Set()
    for (let i = 0; i < 60; i++) {
      await page.keyboard.press('Tab')
      reached.add(await page.evaluate(() => document.activeElement.ariaLabel ?? document.activeElement.textContent.trim()))
    }
    for (const name of ['Herald', 'Nodes', 'Pools', 'Services', 'Time line', 'default/web']) {
      assert.ok(reached.has(name), `${name} is not among ${[...reached]}`)
    }
  })
})

test('while the focus is in a table, the page does not change, and offers newer data', async () => {
  await visit(await browser.newContext(desktop), pages.changing, async (page) => {
    const state = () => page.locator('main').getAttribute('data-state')
    const notice = page.getByText('Newer data exists.')
    await page.getByRole('region', { name: 'Nodes' }).focus()
    const shown = await state()
    await notice.waitFor()
    await checkAccessibility(page) // the cluster goes on changing
    assert.equal(await state(), shown)

    await page.getByRole('button', { name: 'Show it' }).press('Enter')
    await page.waitForFunction((shown) => document.querySelector('main').dataset.state !== shown, shown)
    await notice.waitFor({ state: 'hidden' })
    const next = await state()
    await page.waitForFunction((next) => document.querySelector('main').dataset.state !== next, next)
  })
})

test('the page with 10,000 Services opens and scrolls', async (t) => {
  await visitStill(await browser.newContext(desktop), pages.large, async (page) => {
    const painted = await page.waitForFunction(() => performance.getEntriesByName('first-contentful-paint')[0]?.startTime)
    const paint = await painted.jsonValue()
    const response = await page.evaluate(() => performance.getEntriesByType('navigation')[0].responseEnd)
    const size = await page.evaluate(() => performance.getEntriesByType('navigation')[0].decodedBodySize)
    const frames = await page.evaluate(async () => {
      const times = []
      let last = await new Promise(requestAnimationFrame)
      for (let y = 0; y < document.documentElement.scrollHeight; y += 200) {
        scrollTo(0, y)
        const now = await new Promise(requestAnimationFrame)
        times.push(now - last)
        last = now
      }
      return times.sort((a, b) => a - b)
    })
    const elements = await page.evaluate(() => document.querySelectorAll('*').length)
    t.diagnostic(`10,000 Services: page received after ${Math.round(response)} ms, ` +
      `first paint after ${Math.round(paint)} ms, ${size} bytes, ${elements} elements, ` +
      `frames while scrolling: median ${Math.round(frames[frames.length >> 1])} ms, ` +
      `longest ${Math.round(frames.at(-1))} ms`)
    await page.getByRole('heading', { name: 'Moves' }).scrollIntoViewIfNeeded()
    assert.equal(await page.getByRole('img', { name: /outage duration of each move/ }).isVisible(), true)
  })
})
