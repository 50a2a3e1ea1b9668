// Behind a proxy, the dashboard may be under a path (`--base-path`). The server names it in the head of each page.

/** Such as `/vedette`; '' at the root. */
export const basePath = document.querySelector<HTMLMetaElement>('meta[name="base-path"]')?.content ?? '';

/** The address of the dashboard for use outside this page, without a slash at its end. */
export const dashboardUrl = location.origin + basePath;
