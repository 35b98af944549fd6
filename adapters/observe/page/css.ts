/** The style sheet of the page. Bundled from `browser/` by `node scripts/page.ts`: change it there. */
export const css: string = `/*! This page contains:

preact

The MIT License (MIT)

Copyright (c) 2015-present Jason Miller

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.

uplot

The MIT License (MIT)

Copyright (c) 2022 Leon Sorokin

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
*/
.uplot,.uplot *,.uplot *:before,.uplot *:after{box-sizing:border-box}.uplot{font-family:system-ui,-apple-system,Segoe UI,Roboto,Helvetica
Neue,Arial,Noto Sans,sans-serif,"Apple Color Emoji","Segoe UI Emoji",Segoe UI Symbol,"Noto Color Emoji";line-height:1.5;
width:min-content}.u-title{text-align:center;font-size:18px;font-weight:700}.u-wrap{position:relative;user-select:none}.u-over,
.u-under{position:absolute}.u-under{overflow:hidden}.uplot canvas{display:block;position:relative;width:100%;height:100%}
.u-axis{position:absolute}.u-legend{font-size:14px;margin:auto;text-align:center}.u-inline{display:block}.u-inline *{display:inline-block}
.u-inline tr{margin-right:16px}.u-legend th{font-weight:600}.u-legend th>*{vertical-align:middle;display:inline-block}.u-legend
.u-marker{width:1em;height:1em;margin-right:4px;background-clip:padding-box!important}.u-inline.u-live th:after{content:"\\
:";vertical-align:middle}.u-inline:not(.u-live) .u-value{display:none}.u-series>*{padding:4px}.u-series th{cursor:pointer}
.u-legend .u-off>*{opacity:.3}.u-select{background:#00000012;position:absolute;pointer-events:none}.u-cursor-x,.u-cursor-y{
position:absolute;left:0;top:0;pointer-events:none;will-change:transform}.u-hz .u-cursor-x,.u-vt .u-cursor-y{height:100%;
border-right:1px dashed #607D8B}.u-hz .u-cursor-y,.u-vt .u-cursor-x{width:100%;border-bottom:1px dashed #607D8B}.u-cursor-pt{
position:absolute;top:0;left:0;border-radius:50%;border:0 solid;pointer-events:none;will-change:transform;background-clip:padding-box!important}
.u-axis.u-off,.u-select.u-off,.u-cursor-x.u-off,.u-cursor-y.u-off,.u-cursor-pt.u-off{display:none}.code{padding:.35rem .6rem;border-radius:6px;background:var(--page);max-height:26rem;overflow-y:auto}.failure .code,.reason{
color:var(--critical);background:var(--critical-back)}.entries dd,.steps dd{flex:1;min-width:0}.entries div,.steps .facts
div{align-items:baseline}.sentence:first-letter{text-transform:uppercase}.find{display:flex;gap:.25rem;margin-left:auto}
.find input{flex:1;min-width:0}.find button{flex:none}.counts{display:grid;grid-template-columns:repeat(auto-fit,minmax(6.5rem,1fr));
gap:.5rem;margin:.75rem 0}.counts a{padding:.4rem .6rem;border:1px solid var(--line);border-radius:8px;color:var(--faint);
white-space:nowrap}.counts a:hover,.counts a[aria-current]{border-color:var(--accent);text-decoration:none}.counts a[aria-current]{
box-shadow:0 0 0 1px var(--accent)}.counts b{display:block;font-size:1.3rem;color:var(--text)}.counts b.none{color:var(--faint);
font-weight:400}.counts b.warning{color:var(--warning)}.counts b.critical{color:var(--critical)}.status.active{color:var(--accent);
background:color-mix(in srgb,var(--accent) 12%,var(--card))}.execution .actions{margin:0 0 0 auto}.execution h3 small{font-weight:400}
.summary{display:flex;flex-wrap:wrap;gap:.5rem 2.5rem}.summary dt{color:var(--faint);font-size:.9em}.reason{margin-top:.75rem;
padding:.5rem .75rem;border-radius:6px}.steps li{border-top:1px solid var(--line)}.step{position:relative;display:grid;grid-template:"\\
name outcome track took" / minmax(0,1fr) 6rem 2fr 7rem;align-items:center;gap:.25rem 1rem;padding:.45rem 0 .45rem 1.1rem}
summary.step{cursor:pointer}summary.step:hover{background:var(--page)}summary.step:before{content:"▸";position:absolute;
top:.45rem;left:.1rem;color:var(--faint)}[open]>summary.step:before{content:"▾"}.step .name{grid-area:name}.step .outcome{
grid-area:outcome;white-space:nowrap}.step .took{grid-area:took;white-space:nowrap}.step.axis{padding-block:0 .2rem;row-gap:0}
.axis small{grid-area:track;display:flex;justify-content:space-between}.track{grid-area:track;position:relative;height:.8rem;
border-radius:3px;background:var(--grid)}.track i{position:absolute;height:100%;min-width:3px;border-radius:3px;background:currentcolor}
.track .waiting{background:repeating-linear-gradient(120deg,currentcolor 0 4px,transparent 4px 8px)}.step :is(.succeeded,
.started){color:var(--ok)}.step :is(.running,.waiting){color:var(--accent)}.step .failed{color:var(--critical)}.step .abandoned{
color:var(--faint)}.steps .facts{padding:0 0 .4rem 1.1rem}.steps .facts div{border:0;padding:.15rem 0}.steps .facts dt{flex-basis:5rem}
@media(max-width:45rem){.step{grid-template:"name outcome" "track took" / minmax(0,1fr) 6rem}.step .outcome{text-align:right}
.steps .facts div,.facts.entries div{display:block}.find,.execution .actions{flex-basis:100%}}:root{color-scheme:light;--page: #f5f6f8;--card: #fff;--text: #1c2128;--faint: #5c6573;--line: #dce0e6;--grid: #eceef2;--accent:
#2457c5;--ok: #17753a;--ok-back: #e3f4e8;--warning: #8a5300;--warning-back: #fff0d4;--critical: #b3261e;--critical-back:
#fde7e5;--line-1: #2f6fdf;--line-2: #d9541e;font:14px/1.5 system-ui,sans-serif}@media(prefers-color-scheme:dark){:root{color-scheme:dark;
--page: #12151a;--card: #1b1f27;--text: #e6e9ef;--faint: #9ba5b5;--line: #313845;--grid: #282e39;--accent: #8ab4ff;--ok:
#6fd08a;--ok-back: #173322;--warning: #f3bf63;--warning-back: #3a2c10;--critical: #ff9b92;--critical-back: #45201d;--line-1:
#6ea3ff;--line-2: #ff9a62}}*{box-sizing:border-box}body{margin:0 auto;max-width:88rem;padding:0 1rem 3rem;background:var(--page);
color:var(--text);overflow-wrap:anywhere}h1,h2,h3,p,ul,ol,dl,dd,figure{margin:0}h1{font-size:1.2rem}h2{font-size:1.15rem}
h3{font-size:1rem;margin:1rem 0 .25rem}ul,ol{list-style:none;padding:0}a{color:var(--accent);text-decoration:none}a:hover{
text-decoration:underline}small,.hint,.empty{color:var(--faint)}small{font-size:.9em}pre{margin:0;white-space:pre-wrap;font:.9em/1.5
ui-monospace,monospace}main:focus{outline:none}:focus-visible{outline:2px solid var(--accent);outline-offset:2px;border-radius:3px}
.unseen{position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%)}.empty{padding:.5rem 0}.error,.bad{color:var(--critical)}
input,select,button{font:inherit;color:inherit;max-width:100%;padding:.3rem .7rem;border:1px solid var(--line);border-radius:6px;
background:var(--card)}button{cursor:pointer}button:hover:enabled{border-color:var(--accent)}button:disabled{color:var(--faint);
cursor:default}button.primary{background:var(--accent);color:var(--card)}button.danger{background:var(--critical);color:var(--card)}
.top{display:flex;flex-wrap:wrap;align-items:center;gap:.5rem 1.5rem;padding:.75rem 0}.top nav{display:flex;flex-wrap:wrap;
gap:.25rem}.top nav a{padding:.3rem .7rem;border-radius:6px;color:var(--text)}.top nav a[aria-current]{background:var(--card);
color:var(--accent);font-weight:600}.top form{margin-left:auto;flex:0 1 20rem}.top input{width:100%}main.old{filter:grayscale(1)}
.health{border-radius:8px;padding:.6rem 1rem;background:var(--card);font-weight:600}.health.ok{color:var(--ok);background:var(--ok-back)}
.health.warning{color:var(--warning);background:var(--warning-back)}.health.critical{color:var(--critical);background:var(--critical-back)}
.health .remedy,.health details{font-weight:400;color:var(--text)}.health summary{cursor:pointer}.health li{padding:.3rem
0}.health li small{display:block}section{background:var(--card);border:1px solid var(--line);border-radius:8px;padding:1rem;
margin-top:1rem}section>header{display:flex;flex-wrap:wrap;align-items:baseline;gap:.25rem 1rem;margin-bottom:.5rem}section>
header label{min-width:0}section>header .period{margin-left:auto}.columns{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(22rem,100%),1fr));
gap:0 2rem}.actions{display:flex;flex-wrap:wrap;align-items:center;gap:.5rem;margin-top:1rem}.actions .error{flex-basis:100%}
.token{display:flex;flex-wrap:wrap;align-items:center;gap:.5rem;padding:1rem 0}.status{border-radius:99px;padding:.05rem
.6rem;white-space:nowrap}.status.ok{color:var(--ok);background:var(--ok-back)}.status.warning{color:var(--warning);background:var(--warning-back)}
.status.unknown{color:var(--faint);background:var(--page)}.status.critical{color:var(--critical);background:var(--critical-back)}
.charts{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(20rem,100%),1fr));gap:1rem 1.5rem}.charts>p{grid-column:1
/ -1;margin:-.5rem 0 0}.marks{display:flex;flex-wrap:wrap;gap:0 1.25rem}.chart{min-width:0}.chart>div{overflow:hidden}.chart
figcaption{display:flex;flex-wrap:wrap;gap:0 .8rem}.chart time{margin-left:auto;color:var(--faint)}.legend{color:var(--faint)}
.legend b{color:var(--text);font-variant-numeric:tabular-nums}.legend:before{content:"";display:inline-block;width:.7em;
height:.2em;margin:0 .3em .25em 0}.legend.line-1:before{background:var(--line-1)}.legend.line-2:before{background:var(--line-2)}
.spark{width:6rem;height:1.2rem;vertical-align:middle;margin-right:.5rem}.spark polyline{fill:none;stroke:var(--line-1);
stroke-width:1.5;vector-effect:non-scaling-stroke}table{width:100%;border-collapse:collapse}th{text-align:left;font-weight:600;
color:var(--faint);white-space:nowrap}th button{all:unset;cursor:pointer}th button:focus-visible{outline:2px solid var(--accent)}
th[aria-sort=ascending] button:after{content:" ↑"}th[aria-sort=descending] button:after{content:" ↓"}th,td{padding:.35rem
.6rem;border-bottom:1px solid var(--line);vertical-align:baseline}tbody tr:last-child td{border-bottom:0}th:first-child,
td:first-child{padding-left:0}th:last-child,td:last-child{padding-right:0}.number{text-align:right;font-variant-numeric:tabular-nums}
td.number,.word{white-space:nowrap}.list li{padding:.35rem 0;border-top:1px solid var(--line)}.list li:first-child{border-top:0}
.timeline li{display:flex;gap:0 1rem}.timeline time{color:var(--faint);font-variant-numeric:tabular-nums;white-space:nowrap}
.names{display:flex;flex-wrap:wrap;gap:0 .8rem}.choices{display:flex;flex-wrap:wrap;gap:.25rem}.choices+*{margin-top:.5rem}
.choices a{border:1px solid var(--line);border-radius:99px;padding:.1rem .7rem}.choices a[aria-current]{background:var(--accent);
color:var(--card)}.pages{display:flex;justify-content:space-between;margin-top:.5rem}.facts div{display:flex;gap:1rem;padding:.35rem
0;border-top:1px solid var(--line)}.facts div:first-child{border-top:0}.facts dt{flex:0 0 9rem;color:var(--faint)}.place{
font-size:1.1rem;margin:.5rem 0}.bar{display:inline-flex;width:6rem;height:.6rem;border-radius:3px;overflow:hidden;margin-right:.5rem}
.bar .waiting{background:var(--line-2)}.bar .handler{background:var(--line-1)}.bar .replicas{background:var(--ok)}.bar .store{
background:var(--warning)}.bar .busy{background:var(--faint)}dialog{border:1px solid var(--line);border-radius:8px;max-width:min(30rem,90vw)}
dialog p{margin-bottom:1rem}dialog::backdrop{background:#0006}@media(max-width:45rem){body{padding:0 .5rem 2rem}section{
padding:.75rem}.minor{display:none}th{overflow-wrap:normal;white-space:normal;vertical-align:bottom}.top form{flex:1 0 100%;
margin:0}.top nav a{padding:.3rem .5rem}.spark,.bar{width:3rem}.facts dt{flex-basis:7rem}}
`
