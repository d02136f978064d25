// Reloads the content when the cluster has changed. While the focus is in the content, it only shows a notice. The checkbox turns both off.
const live = document.getElementById('live')
const stale = document.getElementById('stale')
const newer = document.getElementById('newer')
const checkbox = live.querySelector('input')
live.hidden = false

let newest = 0 // the number of the newest state; data-state holds the number of the displayed state
let changes
let updating = false

// outdated returns the content of the page if it should be replaced now. If the focus prevents that, it shows the notice instead.
function outdated() {
  const main = document.querySelector('main')
  const old = checkbox.checked && Number(main.dataset.state) < newest
  const inUse = main.contains(document.activeElement) || newer.contains(document.activeElement)
  newer.hidden = !old || !inUse
  return old && !inUse ? main : null
}

async function update() {
  if (updating) return
  updating = true
  try {
    for (let main = outdated(); main; main = outdated()) {
      const response = await fetch(location.href)
      if (!response.ok) throw new Error(response.statusText)
      const next = new DOMParser().parseFromString(await response.text(), 'text/html').querySelector('main')
      if (!next) throw new Error('another page') // for example, a login page
      if (!outdated()) break
      const scrolled = [...main.querySelectorAll('.wide')].map((region) => [region.ariaLabel, region.scrollLeft, region.scrollTop])
      main.replaceWith(next)
      for (const [label, left, top] of scrolled) next.querySelector(`.wide[aria-label="${label}"]`)?.scrollTo(left, top)
      // Another replica of the controller has answered, with an older state.
      if (outdated()) await new Promise((done) => setTimeout(done, 5000))
    }
    stale.hidden = true
  } catch {
    stale.hidden = false
  }
  updating = false
}

// listen connects to the server while the page is visible. The browser connects again by itself when the connection breaks.
function listen() {
  changes?.close()
  if (document.hidden || !checkbox.checked) return
  changes = new EventSource('changes')
  changes.onmessage = (event) => {
    newest = Number(event.data)
    update()
  }
  changes.onerror = () => {
    stale.hidden = false
    if (changes.readyState === EventSource.CLOSED) setTimeout(listen, 10000) // browsers do not reconnect after a proxy error
  }
}

checkbox.addEventListener('change', listen)
newer.querySelector('button').addEventListener('click', () => checkbox.focus({ preventScroll: true })) // the button disappears
document.addEventListener('visibilitychange', listen)
document.addEventListener('focusout', () => setTimeout(update)) // update after the focus has moved
listen()
