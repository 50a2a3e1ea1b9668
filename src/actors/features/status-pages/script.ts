// The only script of a status page. It shows times in the visitor's zone, and fetches the page again every minute.
// So all visitors get the same HTML, and that is complete without the script.
export const SCRIPT = `
const DAY = { day: 'numeric', month: 'short', year: 'numeric' };
const CLOCK = { hour: '2-digit', minute: '2-digit', timeZoneName: 'short' };
const format = new Intl.DateTimeFormat('en-GB', { ...DAY, ...CLOCK });

function showLocalTimes() {
  for (const time of document.querySelectorAll('time')) {
    const start = new Date(time.dateTime);
    time.textContent = time.dataset.end ? format.formatRange(start, new Date(time.dataset.end)) : format.format(start);
  }
  const zone = document.getElementById('zone');
  if (zone) zone.textContent = 'Times are in your time zone. Each bar is a day of UTC.';
}

async function update() {
  try {
    const answer = await fetch(location.href, { cache: 'no-cache', signal: AbortSignal.timeout(30000) });
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    const parts = ['#status', 'title', 'link[rel=icon]'].map((name) => [document.querySelector(name), page.querySelector(name)]);
    if (answer.status >= 500 || parts.some(([, fresh]) => !fresh)) throw new Error('this is no status page');
    const focused = document.activeElement.id;
    for (const [old, fresh] of parts) old.replaceWith(fresh);
    document.getElementById(focused)?.focus({ preventScroll: true });
    showLocalTimes();
  } catch {
    markOld();
  }
}

function markOld() {
  const header = document.querySelector('header');
  if (!header) return;
  header.className = 'unknown';
  header.querySelector('svg')?.remove();
  header.querySelector('h2').textContent = 'This page is out of date';
  document.querySelector('link[rel=icon]').href = 'data:,';
  for (const state of document.querySelectorAll('.state:is(.up, .down, .unknown, .paused)')) {
    state.className = 'state';
    state.textContent = 'Was ' + state.textContent.toLowerCase();
  }
}

showLocalTimes();
setInterval(update, 60000);
// The timers of a hidden page may have stood still for days.
document.addEventListener('visibilitychange', () => document.hidden || update());
`;
