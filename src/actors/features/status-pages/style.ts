// The look of a status page. A class of a state sets `--tone` for areas, and `--ink` for text.
export const STYLE = `
:root { color-scheme: light dark; --page: #f6f7f9; --card: #fff; --text: #161b22; --muted: #5b6573; --line: #e2e6eb; --tone: #d9dee5; --ink: var(--muted) }
.up { --tone: #2fb875; --ink: #14794a }
.partial { --tone: #f2a922; --ink: #96590a }
.down { --tone: #e5484d; --ink: #c52a30 }
.work { --tone: #5596f6; --ink: #1d5fc4 }
@media (prefers-color-scheme: dark) {
  :root { --page: #0e1116; --card: #171b22; --text: #e8ecf1; --muted: #98a2b0; --line: #282e38; --tone: #333a46 }
  .up, .partial, .work { --ink: var(--tone) }
  .down { --ink: #ff7b7f }
}
* { box-sizing: border-box; margin: 0; padding: 0 }
body { background: var(--page); color: var(--text); font: 16px/1.5 system-ui, sans-serif; overflow-wrap: anywhere }
main { --pad: 24px; max-width: 800px; margin: auto; padding: 56px 16px 32px }
h1 { margin-bottom: 24px; font-size: 30px; line-height: 1.2; letter-spacing: -.02em }
h2 { font-size: 20px; line-height: 1.3; letter-spacing: -.01em }
h3 { font-size: 16px }
h2, h3, b { font-weight: 600; color: var(--text) }
main > h2 { margin: 40px 0 16px }
ul { list-style: none }
a { color: inherit; text-underline-offset: 3px }
.small { color: var(--muted); font-size: 13px }
.text { margin-top: 6px; white-space: pre-line }
header, .notes li, .checks { margin-bottom: 16px; background: var(--card); border: 1px solid var(--line); border-radius: 14px }
header { display: flex; gap: 16px; align-items: center; padding: 22px var(--pad) }
header { background: color-mix(in srgb, var(--tone) 12%, var(--card)); border-color: color-mix(in srgb, var(--tone) 40%, var(--line)) }
header svg { flex: none; width: 40px }
.notes li, .checks li { padding: 18px var(--pad) }
.notes h3 { color: var(--ink) }
.checks li + li { border-top: 1px solid var(--line) }
.line { display: flex; gap: 12px; align-items: baseline; justify-content: space-between }
.state { flex: none; color: var(--ink); font-size: 14px; font-weight: 500 }
.state::before, .legend i, .events li::before { content: ""; display: inline-block; width: 9px; height: 9px; margin-right: 7px; border-radius: 50%; background: var(--tone) }
.days { display: flex; gap: 2px; height: 32px; margin: 10px 0 8px }
.days i { flex: 1; border-radius: 2px; background: var(--tone) }
.days :is(.partial, .down) { margin: -3px 0 }
.days .faint, .days i:hover { opacity: .5 }
.legend { display: flex; flex-wrap: wrap; gap: 4px 16px; justify-content: center }
.events li { position: relative; margin-left: 4px; padding: 0 0 22px 22px }
.events li::before { position: absolute; top: 8px; left: -4px }
.events li:not(:last-child)::after { content: ""; position: absolute; top: 23px; bottom: -2px; left: 0; border-left: 1px solid var(--line) }
footer { display: flex; gap: 16px; margin-top: 24px; padding-top: 16px; border-top: 1px solid var(--line) }
footer span { flex: 1 }
@media (max-width: 600px) {
  main { --pad: 14px; padding: 28px 12px }
  h1 { font-size: 24px }
  h2 { font-size: 18px }
  .small { font-size: 12px }
  .days { gap: 0; height: 28px }
  .days i { border-radius: 0; box-shadow: inset -.5px 0 var(--card) }
}
`;
