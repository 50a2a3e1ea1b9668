// Finds what a page claims to know. The functions run in the browser, so each must stand alone.
/// <reference lib="dom" />

/** Describes each visible element that is green, or says that there is nothing. */
export function claimsOfPage(): string[] {
  const probe = document.body.appendChild(document.createElement('i'));
  const greens = ['--ok', '--ok-dot', '--ok-back'].map((name) => {
    probe.style.color = `var(${name})`;
    return getComputedStyle(probe).color;
  });
  probe.remove();
  const nothing = /^(?:no(?! broker)|none|nothing|nobody|there (?:is|are) no|all (?:is|are)|0 [a-z]+s)\b/i;
  // A notice or a warning reassures nobody. Controls, the manual, rules, statecharts and past elections do not describe the present.
  const noClaim =
    '.notice, .warning, [role="alert"], .corner, button, label, option, article, .foot, .rule-words, .machine-chart, .election';
  const claims = new Set<string>();
  for (const element of Array.from(document.querySelectorAll('#app *'))) {
    if (!element.checkVisibility({ visibilityProperty: true })) continue;
    const nodes = Array.from(element.childNodes);
    const hasText = nodes.some((node) => node.nodeType === Node.TEXT_NODE && node.textContent?.trim());
    const text = hasText ? (element.textContent ?? '').trim() : '';
    const name = `<${element.localName} class="${element.getAttribute('class') ?? ''}"> ${text.slice(0, 70)}`;
    for (const part of [null, '::before']) {
      const { color, backgroundColor, fill, stroke, borderLeftColor, borderLeftWidth } = getComputedStyle(
        element,
        part,
      );
      const colours = [hasText && color, backgroundColor, fill, stroke, borderLeftWidth !== '0px' && borderLeftColor];
      if (colours.some((colour) => colour && greens.includes(colour))) claims.add(`green: ${name}`);
    }
    if (nothing.test(text) && element.closest(noClaim) === null) claims.add(`nothing: ${name}`);
  }
  return [...claims];
}

/** Describes the elements that make the page scroll sideways; empty if it does not. */
export function overflowOfPage(): string[] {
  const { scrollWidth, clientWidth } = document.documentElement;
  if (scrollWidth <= clientWidth) return [];
  const widest = Array.from(document.querySelectorAll('#app *'))
    .filter((element) => Math.abs(element.getBoundingClientRect().right - scrollWidth) < 1)
    .map((element) => `<${element.localName} class="${element.getAttribute('class') ?? ''}">`);
  return [`it is ${scrollWidth} px wide: ${widest.slice(0, 3).join(' ')}`];
}
