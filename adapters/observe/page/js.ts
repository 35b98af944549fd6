/** The script of the page. Bundled from `browser/` by `node scripts/page.ts`: change it there. */
export const js: string = `/*! This page contains:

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
"use strict";(()=>{var tl,fe,Nr,Jc,cn,Lr,Dr,Fr,es,Yo,xo,Hr,os,ts,ns,Qc,Zo={},Xo=[],Zc=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
nl=Array.isArray;function Jt(e,t){for(var n in t)e[n]=t[n];return e}function ls(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Xc(e,t,n){var o,l,i,a={};for(i in t)i=="key"?o=t[i]:i=="ref"?l=t[i]:a[i]=t[i];if(arguments.length>2&&(a.children=
arguments.length>3?tl.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)a[i]===void 0&&
(a[i]=e.defaultProps[i]);return Jo(e,a,o,l,null)}function Jo(e,t,n,o,l){var i={type:e,props:t,key:n,ref:o,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:l??++Nr,__i:-1,__u:0};return l==null&&fe.vnode!=null&&fe.vnode(i),i}function H(e){return e.children}function Qo(e,t){this.props=e,this.context=t}function kn(e,t){if(t==null)return e.__?kn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?kn(e):null}function eu(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,o=[],l=[],i=Jt({},t);i.__v=t.__v+1,fe.vnode&&fe.
vnode(i),ss(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,o,n??kn(t),!!(32&t.__u),l),i.__v=t.__v,i.__.__k[i.__i]=
i,zr(o,i,l),t.__e=t.__=null,i.__e!=n&&$r(i)}}function $r(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),$r(e)}function Pr(e){(!e.__d&&(e.__d=!0)&&
cn.push(e)&&!el.__r++||Lr!=fe.debounceRendering)&&((Lr=fe.debounceRendering)||Dr)(el)}function el(){try{for(var e,t=1;cn.
length;)cn.length>t&&cn.sort(Fr),e=cn.shift(),t=cn.length,eu(e)}finally{cn.length=el.__r=0}}function Vr(e,t,n,o,l,i,a,u,h,f,y){
var g,p,w,k,M,O,D=o&&o.__k||Xo,S=t.length;for(h=tu(n,t,D,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(p=w.__i!=-1&&D[w.__i]||Zo,
w.__i=g,O=ss(e,w,p,l,i,a,u,h,f,y),k=w.__e,w.ref&&p.ref!=w.ref&&(p.ref&&rs(p.ref,null,w),y.push(w.ref,w.__c||k,w)),M==null&&
k!=null&&(M=k),4&w.__u?(h=Ir(w,h,e),p.__e&&(p.__e=null)):typeof w.type=="function"&&O!==void 0?h=O:k&&(h=k.nextSibling),
w.__u&=-7);return n.__e=M,h}function tu(e,t,n,o,l){var i,a,u,h,f,y=n.length,g=y,p=0;for(e.__k=new Array(l),i=0;i<l;i++)(a=
t[i])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a=="string"||typeof a=="number"||typeof a=="bigint"||a.constructor==
String?a=e.__k[i]=Jo(null,a,null,null,null):nl(a)?a=e.__k[i]=Jo(H,{children:a},null,null,null):a.constructor===void 0&&a.
__b>0?a=e.__k[i]=Jo(a.type,a.props,a.key,a.ref?a.ref:null,a.__v):e.__k[i]=a,h=i+p,a.__=e,a.__b=e.__b+1,u=null,(f=a.__i=nu(
a,n,h,g))!=-1&&(g--,(u=n[f])&&(u.__u|=2)),u==null||u.__v==null?(f==-1&&(l>y?p--:l<y&&p++),typeof a.type!="function"&&(a.
__u|=4)):f!=h&&(f==h-1?p--:f==h+1?p++:(f>h?p--:p++,a.__u|=4))):e.__k[i]=null;if(g)for(i=0;i<y;i++)(u=n[i])!=null&&(2&u.__u)==
0&&(u.__e==o&&(o=kn(u)),Br(u,u));return o}function Ir(e,t,n){var o,l;if(typeof e.type=="function"){for(o=e.__k,l=0;o&&l<
o.length;l++)o[l]&&(o[l].__=e,t=Ir(o[l],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=kn(e)),t=n.insertBefore(e.
__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function nu(e,t,n,o){var l,i,a,u=e.key,h=e.type,f=t[n],y=f!=null&&(2&f.__u)==0;if(f===null&&u==null||y&&u==f.key&&h==f.type)
return n;if(o>(y?1:0)){for(l=n-1,i=n+1;l>=0||i<t.length;)if((f=t[a=l>=0?l--:i++])!=null&&(2&f.__u)==0&&u==f.key&&h==f.type)
return a}return-1}function Cr(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Zc.test(t)?n:n+
"px"}function Ko(e,t,n,o,l){var i,a;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&
(e.style.cssText=o=""),o)for(t in o)n&&t in n||Cr(e.style,t,"");if(n)for(t in n)o&&n[t]==o[t]||Cr(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")i=t!=(t=t.replace(Hr,"$1")),a=t.toLowerCase(),t=a in e||t=="onFocusOut"||t=="onFocusIn"?a.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+i]=n,n?o?n[xo]=o[xo]:(n[xo]=os,e.addEventListener(t,i?ns:ts,i)):e.removeEventListener(t,i?ns:ts,i);else{
if(l=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function Or(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[Yo]==null)t[Yo]=os++;else if(t[Yo]<
n[xo])return;return n(fe.event?fe.event(t):t)}}}function ss(e,t,n,o,l,i,a,u,h,f){var y,g,p,w,k,M,O,D,S,F,T,G,L,Y,q,Q,z=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),i=[u=t.__e=n.__e]),(y=fe.__b)&&y(t);e:if(typeof z==
"function"){g=a.length;try{if(S=t.props,F=z.prototype&&z.prototype.render,T=(y=z.contextType)&&o[y.__c],G=y?T?T.props.value:
y.__:o,n.__c?D=(p=t.__c=n.__c).__=p.__E:(F?t.__c=p=new z(S,G):(t.__c=p=new Qo(S,G),p.constructor=z,p.render=lu),T&&T.sub(
p),p.state||(p.state={}),p.__n=o,w=p.__d=!0,p.__h=[],p._sb=[]),F&&p.__s==null&&(p.__s=p.state),F&&z.getDerivedStateFromProps!=
null&&(p.__s==p.state&&(p.__s=Jt({},p.__s)),Jt(p.__s,z.getDerivedStateFromProps(S,p.__s))),k=p.props,M=p.state,p.__v=t,w)
F&&z.getDerivedStateFromProps==null&&p.componentWillMount!=null&&p.componentWillMount(),F&&p.componentDidMount!=null&&p.
__h.push(p.componentDidMount);else{if(F&&z.getDerivedStateFromProps==null&&S!==k&&p.componentWillReceiveProps!=null&&p.componentWillReceiveProps(
S,G),t.__v==n.__v||!p.__e&&p.shouldComponentUpdate!=null&&p.shouldComponentUpdate(S,p.__s,G)===!1){t.__v!=n.__v&&(p.props=
S,p.state=p.__s,p.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(R){R&&(R.__=t)}),Xo.push.apply(p.__h,p._sb),p._sb=
[],p.__h.length&&a.push(p),u=kn(n);break e}p.componentWillUpdate!=null&&p.componentWillUpdate(S,p.__s,G),F&&p.componentDidUpdate!=
null&&p.__h.push(function(){p.componentDidUpdate(k,M,O)})}if(p.context=G,p.props=S,p.__P=e,p.__e=!1,L=fe.__r,Y=0,F)p.state=
p.__s,p.__d=!1,L&&L(t),y=p.render(p.props,p.state,p.context),Xo.push.apply(p.__h,p._sb),p._sb=[];else do p.__d=!1,L&&L(t),
y=p.render(p.props,p.state,p.context),p.state=p.__s;while(p.__d&&++Y<25);p.state=p.__s,p.getChildContext!=null&&(o=Jt(Jt(
{},o),p.getChildContext())),F&&!w&&p.getSnapshotBeforeUpdate!=null&&(O=p.getSnapshotBeforeUpdate(k,M)),q=y!=null&&y.type===
H&&y.key==null?Ur(y.props.children):y,u=Vr(e,nl(q)?q:[q],t,n,o,l,i,a,u,h,f),p.base=t.__e,t.__u&=-161,p.__h.length&&a.push(
p),D&&(p.__E=p.__=null)}catch(R){if(a.length=g,t.__v=null,h||i!=null){if(R.then){for(t.__u|=h?160:128;u&&u.nodeType==8&&
u.nextSibling;)u=u.nextSibling;i!=null&&(i[i.indexOf(u)]=null),t.__e=u}else if(i!=null)for(Q=i.length;Q--;)ls(i[Q])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),R.then||Wr(t),fe.__e(R,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):u=t.__e=ou(n.__e,t,n,o,l,i,a,h,f);return(y=fe.diffed)&&y(t),128&t.__u?void 0:u}function Wr(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Wr))}function zr(e,t,n){for(var o=0;o<n.length;o++)rs(n[o],n[++o],n[++o]);fe.__c&&fe.__c(t,e),e.some(
function(l){try{e=l.__h,l.__h=[],e.some(function(i){i.call(l)})}catch(i){fe.__e(i,l.__v)}})}function Ur(e){return typeof e!=
"object"||e==null||e.__b>0?e:nl(e)?e.map(Ur):e.constructor!==void 0?null:Jt({},e)}function ou(e,t,n,o,l,i,a,u,h){var f,y,
g,p,w,k,M,O=n.props||Zo,D=t.props,S=t.type;if(S=="svg"?l="http://www.w3.org/2000/svg":S=="math"?l="http://www.w3.org/199\\
8/Math/MathML":l||(l="http://www.w3.org/1999/xhtml"),i!=null){for(f=0;f<i.length;f++)if((w=i[f])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,i[f]=null;break}}if(e==null){if(S==null)return document.createTextNode(D);e=document.
createElementNS(l,S,D.is&&D),u&&(fe.__m&&fe.__m(t,i),u=!1),i=null}if(S==null)O===D||u&&e.data==D||(e.data=D);else{if(i=S==
"textarea"&&D.defaultValue!=null?null:i&&tl.call(e.childNodes),!u&&i!=null)for(O={},f=0;f<e.attributes.length;f++)O[(w=e.
attributes[f]).name]=w.value;for(f in O)w=O[f],f=="dangerouslySetInnerHTML"?g=w:f=="children"||f in D||f=="value"&&"defa\\
ultValue"in D||f=="checked"&&"defaultChecked"in D||Ko(e,f,null,w,l);for(f in D)w=D[f],f=="children"?p=w:f=="dangerouslyS\\
etInnerHTML"?y=w:f=="value"?k=w:f=="checked"?M=w:u&&typeof w!="function"||O[f]===w||Ko(e,f,w,O[f],l);if(y)u||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),Vr(t.type=="template"?e.content:
e,nl(p)?p:[p],t,n,o,S=="foreignObject"?"http://www.w3.org/1999/xhtml":l,i,a,i?i[0]:n.__k&&kn(n,0),u,h),i!=null)for(f=i.length;f--;)
ls(i[f]);u&&S!="textarea"||(f="value",S=="progress"&&k==null?e.removeAttribute("value"):k!=null&&(k!==e[f]||S=="progress"&&
!k||S=="option"&&k!=O[f])&&Ko(e,f,k,O[f],l),f="checked",M!=null&&M!=e[f]&&Ko(e,f,M,O[f],l))}return e}function rs(e,t,n){
try{if(typeof e=="function"){var o=typeof e.__u=="function";o&&e.__u(),o&&t==null||(e.__u=e(t))}else e.current=t}catch(l){
fe.__e(l,n)}}function Br(e,t,n){var o,l;if(fe.unmount&&fe.unmount(e),(o=e.ref)&&(o.current&&o.current!=e.__e||rs(o,null,
t)),(o=e.__c)!=null){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){fe.__e(i,t)}o.base=o.__P=o.__n=null}
if(o=e.__k)for(l=0;l<o.length;l++)o[l]&&Br(o[l],t,n||typeof e.type!="function");n||ls(e.__e),e.__c=e.__=e.__e=void 0}function lu(e,t,n){
return this.constructor(e,n)}function Gr(e,t,n){var o,l,i,a;t==document&&(t=document.documentElement),fe.__&&fe.__(e,t),
l=(o=typeof n=="function")?null:n&&n.__k||t.__k,i=[],a=[],ss(t,e=(!o&&n||t).__k=Xc(H,null,[e]),l||Zo,Zo,t.namespaceURI,!o&&
n?[n]:l?null:t.firstChild?tl.call(t.childNodes):null,i,!o&&n?n:l?l.__e:t.firstChild,o,a),zr(i,e,a),e.props.children=null}tl=Xo.slice,fe={__e:function(e,t,n,o){for(var l,i,a;t=t.__;)if((l=t.__c)&&!l.__)try{if((i=l.constructor)&&i.getDerivedStateFromError!=
null&&(l.setState(i.getDerivedStateFromError(e)),a=l.__d),l.componentDidCatch!=null&&(l.componentDidCatch(e,o||{}),a=l.__d),
a)return l.__E=l}catch(u){e=u}throw e}},Nr=0,Jc=function(e){return e!=null&&e.constructor===void 0},Qo.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Jt({},this.state),typeof e=="function"&&(e=
e(Jt({},n),this.props)),e&&Jt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),Pr(this))},Qo.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),Pr(this))},Qo.prototype.render=H,cn=[],Dr=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,Fr=function(e,t){return e.__v.__b-t.__v.__b},el.__r=0,es=Math.random().
toString(8),Yo="__d"+es,xo="__a"+es,Hr=/(PointerCapture)$|Capture$/i,os=0,ts=Or(!1),ns=Or(!0),Qc=0;var Qn,Le,is,qr,ll=0,ei=[],Oe=fe,jr=Oe.__b,Kr=Oe.__r,Yr=Oe.diffed,Jr=Oe.__c,Qr=Oe.unmount,Zr=Oe.__;function sl(e,t){Oe.__h&&
Oe.__h(Le,e,ll||t),ll=0;var n=Le.__H||(Le.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function qe(e){
return ll=1,su(oi,e)}function su(e,t,n){var o=sl(Qn++,2);if(o.t=e,!o.__c&&(o.__=[n?n(t):oi(void 0,t),function(u){var h=o.
__N?o.__N[0]:o.__[0],f=o.t(h,u);h!==f&&(o.__N=[f,o.__[1]],o.__c.setState({}))}],o.__c=Le,!Le.__f)){var l=function(u,h,f){
if(!o.__c.__H)return!0;var y=!1,g=o.__c.props!==u;if(o.__c.__H.__.some(function(w){if(w.__N){y=!0;var k=w.__[0];w.__=w.__N,
w.__N=void 0,k!==w.__[0]&&(g=!0)}}),i){var p=i.call(this,u,h,f);return y?p||g:p}return!y||g};Le.__f=!0;var i=Le.shouldComponentUpdate,
a=Le.componentWillUpdate;Le.componentWillUpdate=function(u,h,f){if(this.__e){var y=i;i=void 0,l(u,h,f),i=y}a&&a.call(this,
u,h,f)},Le.shouldComponentUpdate=l}return o.__N||o.__}function pt(e,t){var n=sl(Qn++,3);!Oe.__s&&ni(n.__H,t)&&(n.__=e,n.
u=t,Le.__H.__h.push(n))}function Ot(e){return ll=5,xn(function(){return{current:e}},[])}function xn(e,t){var n=sl(Qn++,7);return ni(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function ti(){var e=sl(Qn++,11);if(!e.__){for(var t=Le.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function ru(){for(var e;e=ei.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(ol),
t.__h.some(as),t.__h=[]}catch(n){t.__h=[],Oe.__e(n,e.__v)}}}Oe.__b=function(e){Le=null,jr&&jr(e)},Oe.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),Zr&&Zr(e,t)},Oe.__r=function(e){Kr&&Kr(e),Qn=0;var t=(Le=e.__c).__H;t&&(is===Le?(t.__h=
[],Le.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(ol),t.__h.some(as),t.__h=[],Qn=0)),
is=Le},Oe.diffed=function(e){Yr&&Yr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(ei.push(t)!==1&&qr===Oe.requestAnimationFrame||
((qr=Oe.requestAnimationFrame)||iu)(ru)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),is=Le=null},Oe.__c=function(e,t){
t.some(function(n){try{n.__h.some(ol),n.__h=n.__h.filter(function(o){return!o.__||as(o)})}catch(o){t.some(function(l){l.
__h&&(l.__h=[])}),t=[],Oe.__e(o,n.__v)}}),Jr&&Jr(e,t)},Oe.unmount=function(e){Qr&&Qr(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(o){try{ol(o)}catch(l){t=l}}),n.__H=void 0,t&&Oe.__e(t,n.__v))};var Xr=typeof requestAnimationFrame=="funct\\
ion";function iu(e){var t,n=function(){clearTimeout(o),Xr&&cancelAnimationFrame(t),setTimeout(e)},o=setTimeout(n,35);Xr&&
(t=requestAnimationFrame(n))}function ol(e){var t=Le,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Le=t}function as(e){
var t=Le;e.__c=e.__(),Le=t}function ni(e,t){return!e||e.length!==t.length||t.some(function(n,o){return n!==e[o]})}function oi(e,t){
return typeof t=="function"?t(e):t}var cs=new Intl.NumberFormat("en",{maximumFractionDigits:0}),us=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
au=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),cu=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),uu=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),fu=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),du="–",fs=e=>t=>t==null?du:e(t),Pe=fs(e=>Math.abs(e)<10?
us.format(e):cs.format(e)),je=fs(e=>e<1e3?\`\${Pe(e)} ms\`:e<6e4?\`\${us.format(e/1e3)} s\`:\`\${cs.format(e/6e4)} min\`),En=e=>{
if(e<6e4)return je(Math.max(0,e));let t=i=>Math.floor(e/i),[n,o,l]=[t(1e3),t(6e4),t(36e5)];return l===0?\`\${o} min \${n%60}\\
 s\`:l<24?\`\${l} h \${o%60} min\`:\`\${t(864e5)} d \${l%24} h\`},Zn=fs(e=>e<2**30?\`\${Pe(e/2**20)} MiB\`:\`\${us.format(e/2**30)} Gi\\
B\`),xt=e=>au.format(e),li=e=>cu.format(e),rl=e=>uu.format(e),il=e=>fu.format(e),be=(e,t,n=\`\${t}s\`)=>\`\${cs.format(e)} \${e===
1?t:n}\`;var si="sworm token",ds=sessionStorage.getItem(si)??"",ri=e=>{ds=e,sessionStorage.setItem(si,e)},Eo=class extends Error{},
al=e=>e instanceof TypeError?"The node does not respond":e.message,Qt=async(e,{body:t,signal:n}={})=>{let o=ds===""?{}:{
authorization:\`Bearer \${ds}\`};t!==void 0&&(o["content-type"]="application/json");let l=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},i=await fetch(e,{headers:o,...l,...n===void 0?{}:{signal:n}});if(i.ok)return i;let{error:a}=await i.json().
catch(()=>({})),u=a??\`The node responded with status \${i.status}\`;throw i.status===401?new Eo(u):new Error(u)},Ro=(e,t)=>{
let n=Object.entries(t).filter(([,l])=>l!==void 0&&l!==""),o=new URLSearchParams(n.map(([l,i])=>[l,String(i)])).toString();
return o===""?e:\`\${e}?\${o}\`};var pu=e=>{try{return decodeURIComponent(e)}catch{return e}},mu=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(pu),query:Object.fromEntries(new URLSearchParams(n))}},X=(e,t={})=>Ro(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),cl=e=>X(["node",e]),Xn=(e,t)=>X(["process",e,t]),Et=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},Se=()=>{let[e,t]=qe(location.hash);return pt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),mu(
e)};var hu=0;function s(e,t,n,o,l,i){t||(t={});var a,u,h=t;if("ref"in h)for(u in h={},t)u=="ref"?a=t[u]:h[u]=t[u];var f={type:e,props:h,
key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--hu,__i:-1,__u:0,__source:l,__self:i};if(typeof e==
"function"&&(a=e.defaultProps))for(u in a)h[u]===void 0&&(h[u]=a[u]);return fe.vnode&&fe.vnode(f),f}var it=({node:e})=>s("a",{href:cl(e),children:e}),Nt=({class:e,name:t,sworm:n})=>s("a",{class:e,href:Xn(n,t),children:t}),
un=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),mt=({ms:e})=>{let t=rl(e)===rl(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:il(e),children:t?xt(e):\`\${rl(e)}, \${xt(e)}\`})},He=({children:e,live:{data:t,
error:n}})=>s(H,{children:[n===void 0?null:s("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?s("p",{class:"\\
empty",children:"Loading…"}):null:e(t)]});var _u=2e3,gu=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},ii=(e,t,n,o)=>{
let[{dataUrl:l,...i},a]=qe({});return pt(()=>gu(async u=>{let h=f=>{u.aborted||a({data:f,dataUrl:e})};for(;!u.aborted;){
try{await o(await Qt(e,{signal:u}),h)}catch(f){if(u.aborted)return;a(({data:y,dataUrl:g=e})=>({...y===void 0?{}:{data:y,
dataUrl:g},error:al(f),needsToken:f instanceof Eo}))}await new Promise(f=>setTimeout(f,t))}}),[e,t,n]),{...i,isStale:l!==
e}},ge=(e,t,n,o=0)=>ii(Ro(e,t),n,o,async(l,i)=>i(await l.json())),yu=/^event: (\\w+)\\ndata: (.*)$/ms,ai=e=>ii(Ro("view",e),
_u,0,async({body:t},n)=>{let o=t.pipeThrough(new TextDecoderStream).getReader(),l="";for(let i=await o.read();!i.done;i=
await o.read()){let a=(l+i.value).split(\`

\`);l=a.pop();for(let u of a){let[,h,f]=yu.exec(u)??[];if(h==="value"&&n(JSON.parse(f)),h==="end")throw new Error(JSON.parse(
f))}}});var vu=2e3,wu=100,ci={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},bu={warning:"warning",error:"critical"},Su=({
atMs:e,count:t,level:n,names:o,node:l,sworm:i,text:a,untilMs:u})=>{let h=i===void 0,[f]=o,y=h?cl(l):o.length===1?Xn(i,f):
void 0;return s("li",{children:[s(mt,{ms:u}),s("div",{children:[n==="info"?null:s(un,{level:bu[n],children:n})," ",y===void 0?
a:s("a",{href:y,children:a})," ",h?null:s("small",{children:["on ",s(it,{node:l})]}),t>1&&xt(e)!==xt(u)?s("small",{children:[
", since ",xt(e)]}):null,h||o.length<2?null:s("div",{class:"names",children:[o.map(g=>s(Nt,{name:g,sworm:i},g)),t>o.length?
s("small",{children:["and ",be(t-o.length,"other")]}):null]})]})]})},ku=({atMs:e,kind:t,node:n,sworm:o="",text:l})=>[e,n,
t,o,l].join(" "),ui=()=>{let{query:{before:e,group:t=""}}=Se(),n=ci[t]?.kinds.join()??"",o=ge("happened",{kinds:n,before:e,
limit:wu},vu);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"events",children:"\\
Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(ci).map(([l,{label:i}])=>s("a",
{href:X(["events"],{group:l}),"aria-current":l===t?"true":void 0,children:i},l))})]}),s(He,{live:o,children:({events:l,next:i})=>s(
H,{children:[l.length===0?s("p",{class:"empty",children:"Nothing happened"}):null,s("ol",{class:"list timeline",children:l.
map(a=>s(Su,{...a},ku(a)))}),s("p",{class:"pages",children:[e===void 0?null:s("a",{href:X(["events"],{group:t}),children:"\\
Latest events"}),i===void 0?null:s("a",{href:X(["events"],{group:t,before:i}),children:"Earlier events"})]})]})})]})};var Gt=({act:e,disabled:t=!1,isDangerous:n=!1,label:o,question:l})=>{let i=Ot(null),[a,u]=qe(),[h,f]=qe(!1),y=async()=>{
f(!0);try{await e()}catch(p){u(al(p))}f(!1)};return s(H,{children:[s("button",{type:"button",disabled:t||h,onClick:()=>{
u(void 0),i.current.showModal()},children:h?\`\${o}…\`:o}),s("dialog",{ref:i,children:s("form",{method:"dialog",children:[
s("p",{children:l}),s("button",{type:"submit",children:"Cancel"})," ",s("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:o})]})}),a===void 0?null:s("p",{class:"error",role:"alert",children:a})]})};var ul=200,xu=80,Eu=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,fl=e=>{let t=JSON.stringify(e,Eu,
2)??"",n=t.replace(/\\n */g," ");return n.length<=xu?n:t},fi=(e,t,n)=>\`\${Pe(Math.min(e+1,n))}–\${Pe(Math.min(e+t,n))} of\\
 \${Pe(n)}\`,dl=({text:e})=>{let t=xn(()=>e.split(\`
\`),[e]),[n,o]=qe(0),l=n<t.length?n:0,i=l+ul;return s(H,{children:[s("pre",{class:"code",children:t.slice(l,i).join(\`
\`)},l),t.length<=ul?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:l===0,onClick:()=>o(l-ul),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",fi(l,ul,t.length)]}),s("button",{type:"button",disabled:i>=t.length,
onClick:()=>o(i),children:"Next"})]})]})},pl=({count:e,size:t})=>{let{path:n,query:o}=Se(),l=Number(o.from??0),i=a=>X(n,
{...o,from:a>0?a:void 0});return l===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:l===0?null:s("a",{href:i(
l-t),children:"Previous page"})}),s("span",{class:"hint",children:fi(l,t,e)}),s("span",{children:l+t>=e?null:s("a",{href:i(
l+t),children:"Next page"})})]})};var Ru=e=>{try{return fl(JSON.parse(e))}catch{return e}},ms=({id:e,isCut:t,text:n})=>{let{path:o,query:l}=Se();return n===
void 0?s("p",{class:"hint",children:"Hidden: it was stored without the paths of its secrets"}):s(H,{children:[s(dl,{text:t?
\`\${n}…\`:Ru(n)}),t?s("a",{href:X(o,{...l,whole:e}),children:"Show all"}):null]})},Tu=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],hs=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let o=Tu.find(([l])=>l.test(n));return o===void 0?{name:n,
kind:e?"compensation":t}:{name:o[0].exec(n)[1],kind:o[1]}},Mu=({step:e})=>{let{kind:t,name:n}=hs(e),o=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:X(["execution",n,o]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${o.slice(0,8)}\`:null,e.attempts===1?null:\`, \${be(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s(H,{children:[", until ",s(mt,{ms:e.untilMs})]})]})]})},ps=({endMs:e,outcome:t,startMs:n},o)=>Math.max(n,e??
(t==="abandoned"?n:o)),Au=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:o})=>{let{error:l,isEstimated:i,lastAttempts:a,outcome:u,
result:h,startMs:f}=o,y=p=>\`\${100*p/t}%\`,g=s(H,{children:[s(Mu,{step:o}),s("span",{class:\`outcome \${u}\`,children:u}),s("\\
span",{class:"track",children:a.map((p,w)=>{let k=ps(p,n)-p.startMs;return s("i",{class:p.outcome,style:{left:y(p.startMs-
e),width:y(k)},title:\`\${il(p.startMs)}: \${p.outcome}, \${En(k)}\`},w)})}),s("span",{class:"took number",title:i?"Counted f\\
rom the step before it":void 0,children:u==="abandoned"?null:\`\${i?"≈ ":""}\${En(ps(o,n)-f)}\`})]});return h===void 0&&l===
void 0?s("div",{class:"step",children:g}):s("details",{open:l!==void 0,children:[s("summary",{class:"step",children:g}),
s("dl",{class:"facts",children:Object.entries({"Last error":l,Result:h}).map(([p,w])=>w&&s("div",{class:w===l?"failure":
void 0,children:[s("dt",{children:p}),s("dd",{children:s(ms,{...w})})]},p))})]})},di=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,o=Math.max(1,...t.map(l=>ps(l,e)-n));return s(H,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(mt,{ms:n}),s("span",{children:["+",En(o/2)]}),s("sp\\
an",{children:["+",En(o)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(l=>s("li",{children:s(Au,{step:l,
axis:{fromMs:n,lengthMs:o,nowMs:e}})},l.index))})]})};var mi=e=>e>=48&&e<=57,pi=(e,t)=>{let n=t;for(;n<e.length&&mi(e.charCodeAt(n));)n++;return n},eo=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let o=n;for(;o>0&&mi(e.charCodeAt(o-1));)o--;let[l,i]=[pi(e,
o),pi(t,o)];if(l>o&&i>o&&l!==i)return l-i;let[a,u]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-u};var Lu=(e,t)=>typeof e=="string"&&typeof t=="string"?eo(e,t):Number(e??-1)-Number(t??-1),Pu=(e,t,n)=>{let o=t.find(({id:i})=>i===
n.replace(/^-/,""));if(o===void 0)return e;let l=n.startsWith("-")?-1:1;return e.toSorted((i,a)=>l*Lu(o.value(i),o.value(
a)))},to=({caption:e,columns:t,empty:n,keyOf:o,rows:l,sort:i=""})=>{let{path:a,query:u}=Se(),h=u.sort??i,f=({id:p,isText:w})=>{
let[k,M]=w?[p,\`-\${p}\`]:[\`-\${p}\`,p];Et(X(a,{...u,sort:h===k?M:k}),!0)},y=p=>h===p?"ascending":h===\`-\${p}\`?"descending":"n\\
one",g=({isMinor:p,isText:w})=>\`\${w?"":"number"} \${p?"minor":""}\`.trim();return l.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(p=>s("th",{scope:"\\
col",class:g(p),"aria-sort":y(p.id),children:s("button",{type:"button",onClick:()=>f(p),children:p.label})},p.id))})}),s(
"tbody",{children:Pu(l,t,h).map(p=>s("tr",{children:t.map(w=>s("td",{class:g(w),children:w.render(p)},w.id))},o(p)))})]})};var _s=5e3,_i={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},gs=({status:e})=>s("span",{class:\`status \${_i[e]}\`,children:e}),hi=(e,t,n)=>({id:e,label:t,value:o=>n(
o)??null,render:o=>n(o)===void 0?null:s(mt,{ms:n(o)})}),Cu=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,render:({
id:t,key:n,reason:o})=>s(H,{children:[s("a",{href:X(["execution",e,t]),children:n||t}),o===void 0?null:s("div",{class:"e\\
rror sentence",children:o})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,render:t=>s(gs,{...t})},{...hi("\\
started","Started",t=>t.startedMs),isMinor:!0},{...hi("since","Since",t=>t.sinceMs),isMinor:!0}],gi=({executions:e,next:t,
workflow:n})=>s(to,{caption:\`Executions of \${n}\`,columns:Cu(n),rows:e,keyOf:({id:o})=>o,empty:t===void 0?"No such execut\\
ion":"None among these"}),Ou=({workflow:e})=>{let{path:t,query:{after:n,status:o}}=Se();return s(He,{live:ge("executions",
{workflow:e,status:o,after:n},_s),children:l=>s(H,{children:[s(gi,{workflow:e,...l}),s("p",{class:"pages",children:[s("a",
{href:X(t,{status:o}),children:"Newest first"}),l.next===void 0?null:s("a",{href:X(t,{status:o,after:l.next}),children:"\\
Next page"})]})]})})},yi=(e,t)=>t===void 0?Object.values(e).reduce((n,o)=>n+o):e[t],Nu=({counts:e})=>{let{path:t,query:n}=Se();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(_i)].map(([o,l])=>{let i=yi(
e,o);return s("a",{href:X(t,{status:o}),"aria-current":o===n.status?"true":void 0,children:[s("b",{class:i===0?"none":l,
children:Pe(i)})," ",o??"All"]},o)})})},Du=({workflow:e})=>{let{path:t,query:{after:n,from:o,order:l,status:i}}=Se();return s(
He,{live:ge("newest",{workflow:e,status:i,from:o},_s),children:({counts:a,error:u,executions:h,isComplete:f,listed:y,pageSize:g})=>s(
H,{children:[s(Nu,{counts:a}),u===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",u]}),
f?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),l==="id"||n!==void 0?s(Ou,{workflow:e}):
s(H,{children:[s(gi,{workflow:e,executions:h}),s(pl,{count:y,size:g}),y>=yi(a,i)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:X(t,{status:i,order:"id"}),children:"List all by id"})]})]})]})})},Fu=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),Et(X(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),vi=({chosen:e})=>{let t=ge("workflows",{},_s),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(o=>s("a",{href:X(["workflows",o]),"aria-current":o===n?"true":void 0,children:o},o))}),n===void 0?
null:s(Fu,{workflow:n})]}),s(He,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(Du,{workflow:n},n)})]})};var Hu=3e3,wi=({status:e})=>["Running","Suspended","Stuck"].includes(e),$u=({timeline:e})=>{let{count:t,current:n,nowMs:o,
pageSize:l,sinceMs:i=o,startedMs:a,status:u}=e,{path:h}=Se();return s("dl",{class:"summary",children:[s("div",{children:[
s("dt",{children:"Status"}),s("dd",{children:s(gs,{status:u})})]}),a===void 0?null:s(H,{children:[s("div",{children:[s("\\
dt",{children:"Started"}),s("dd",{children:s(mt,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:En(
(wi(e)?o:i)-a)})]})]}),n.map(f=>{let{kind:y,name:g}=hs(f),p=X(h,{from:f.index-f.index%l});return s("div",{children:[s("d\\
t",{class:"sentence",children:[f.outcome==="waiting"?"waits for":f.outcome," ",y]}),s("dd",{children:t>l?s("a",{href:p,children:g}):
g})]},f.index)})]})},Vu=({timeline:{error:e,payload:t,result:n,showsValues:o}})=>o?s("div",{class:"columns",children:Object.
entries({Payload:t,Result:n,Error:e}).map(([l,i])=>i&&s("div",{class:i===e?"failure":void 0,children:[s("h3",{children:l}),
s(ms,{...i})]},l))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe.layer the options \\
states: true and token"}),bi=({id:e,workflow:t})=>{let{from:n,whole:o}=Se().query,[l,i]=qe(0),a=ge("timeline",{workflow:t,
id:e,from:n,whole:o},Hu,l),u=a.data?.key||e,h=f=>async()=>{await Qt(f,{body:{workflow:t,id:e}}),i(y=>y+1)};return s("sec\\
tion",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:X(["workflows",t]),children:t}),"\\
 / ",u]}),a.data?.id===u?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!wi(a.data)?null:s("div",{class:"\\
actions",children:[s(Gt,{label:"Resume",question:\`Resume \${u}? A step at which it is stuck runs again.\`,act:h("resume"),
disabled:a.data.status==="Running"}),s(Gt,{label:"Interrupt",question:\`Interrupt \${u} and its children for good? Its com\\
pensations will run.\`,act:h("interrupt"),isDangerous:!0})]})]}),s(He,{live:a,children:f=>s(H,{children:[s($u,{timeline:f}),
f.reason?s("p",{class:"reason sentence",children:f.reason}):null,s("h3",{children:["Timeline ",s("small",{children:be(f.
count,"step")})]}),s(di,{steps:f.steps,nowMs:f.nowMs}),s(pl,{count:f.count,size:f.pageSize}),s(Vu,{timeline:f})]})})]})};var no=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([o,l])=>[o,t(l)]))};var ml=e=>{let t=e[0]?.length??0,n=e.map(o=>o.findIndex(l=>l!==null)).filter(o=>o>=0);return Math.max(0,Math.min(...n,t-
12))};var Iu=6e4,Wu=3,zu=50,Uu=250,ys=e=>{let t=e.filter(n=>n!==null).sort((n,o)=>n-o);return t[t.length>>1]??null},Bu=e=>e.filter(
t=>t!==null).length>e.length/2?ys(e):null,Gu=({cordoned:e,isSilent:t,status:n},{lag:o,p99:l},i)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:o!==null&&o>Uu?["warning","overloaded"]:l!==null&&l>i?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],Si={critical:0,warning:1,unknown:2,ok:3},oo=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Iu/e)),o=t.map(({series:a})=>no(a,u=>u.slice(-n))),l=o.map(a=>no(a,ys)),i=Math.max(zu,(ys(l.map(({p99:a})=>a))??
0)*Wu);return t.map((a,u)=>{let h=l[u],[f,y]=Gu(a,no(o[u],Bu),i);return{node:a,level:f,status:y,recent:h}}).sort((a,u)=>Si[a.
level]-Si[u.level]||eo(a.node.node,u.node.node))};var qu={ok:"✓",warning:"!",critical:"✕"},vs=8,ju=({nodes:e})=>s(H,{children:[e.slice(0,vs).map(({node:{node:t},status:n},o)=>s(
"span",{children:[o===0?"":", ",s(it,{node:t})," (",n,")"]},t)),e.length>vs?\` and \${be(e.length-vs,"more node")}\`:null]}),
Ku=({nodes:e,text:t})=>{let n=e.find(({node:{node:i},status:a})=>t.startsWith(\`"\${i}" is \${a}\`))?.node.node,o=e.filter(({
node:{node:i}})=>i!==n),l=n!==void 0?". Also look at ":t===""?"Look at ":". Look at ";return s(H,{children:[n===void 0?t:
s(H,{children:["Node ",s(it,{node:n}),t.slice(\`"\${n}"\`.length)]}),o.length===0?null:s(H,{children:[l,s(ju,{nodes:o})]})]})},
ki=({live:{data:e,error:t}})=>{if(t!==void 0)return s("p",{class:"health critical",role:"alert",children:["✕ ",t]});if(e===
void 0)return s("p",{class:"health",children:"Loading…"});let{findings:n,level:o,text:l}=e.health,i=oo(e).filter(({level:u})=>u===
"warning"||u==="critical"),a=o==="ok"&&i.length>0?"warning":o;return s("div",{class:\`health \${a}\`,children:[s("p",{role:"\\
status",children:[s("span",{"aria-hidden":"true",children:qu[a]})," ",s(Ku,{nodes:i,text:a===o?l:""})]}),n.length===0?null:
s("details",{children:[s("summary",{children:"What is wrong, and what to do"}),s("ul",{children:n.map(({advice:u,condition:h,
text:f})=>s("li",{children:[h===void 0?f:\`\${f} [\${h}]\`,u===void 0?null:s("small",{children:u})]},f))})]})]})};var xi=[5,15,60],Yu=15,ws=({query:e})=>xi.find(t=>String(t)===e.minutes)??Yu,lo=({minutes:e})=>{let{path:t,query:n}=Se();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:o}})=>Et(X(t,{
...n,minutes:o}),!0),children:xi.map(o=>s("option",{value:o,children:[o," minutes"]},o))})]})};var Ju=3e3,To={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},Qu=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((l,i)=>l+i,0),
o=Object.entries(t).map(([l,i])=>\`\${To[l]}: \${je(i)}\`);return s("span",{class:"parts",title:o.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([l,i])=>s("i",{class:l,style:{width:\`\${i/
n*100}%\`}},l))}),To[e]]})},Ei=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,render:({message:e,sworm:t,
type:n})=>s(H,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Ca\\
lls",value:({calls:e})=>e,render:({calls:e})=>Pe(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,render:({
errors:e})=>s("span",{class:e>0?"bad":"",children:Pe(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,render:({
mean:e})=>je(e)},{id:"p99",label:"p99",value:({p99:e})=>e,render:({p99:e})=>je(e)},{id:"mostly",label:"Most of the time",
isText:!0,value:({mostly:e})=>To[e],render:e=>s(Qu,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>Ri(
e)?.node??"",render:e=>{let t=Ri(e);return t===void 0?null:s(H,{children:[s(it,{...t})," ",s("small",{children:je(t.p99)})]})}}],
Ri=({nodes:e})=>e.toSorted((t,n)=>n.p99-t.p99)[0],Zu=(e,t)=>e.flatMap(n=>{let o=n.nodes.find(({node:l})=>l===t);return o===
void 0?[]:[{...n,...o,nodes:[]}]}),bs=({minutes:e,node:t})=>{let n=ge("messages",{minutes:e},Ju),o=t===void 0?Ei:Ei.filter(
({id:l})=>l!=="slowest");return s(He,{live:n,children:({messages:l,silent:i})=>s(H,{children:[s(to,{caption:"Messages wi\\
th their response times",columns:o,rows:t===void 0?l:Zu(l,t),keyOf:({message:a,sworm:u,type:h})=>JSON.stringify([u,h,a]),
sort:"-p99",empty:\`No calls in the last \${be(e,"minute")}\`}),i.length>0&&t===void 0?s("p",{class:"hint",children:["Witho\\
ut the calls of ",i.join(", "),", which sent no data"]}):null]})})},Ti=({minutes:e})=>s("section",{"aria-labelledby":"me\\
ssages",children:[s("header",{children:[s("h2",{id:"messages",children:"Messages"}),s(lo,{minutes:e})]}),s(bs,{minutes:e})]});var Xu="uplot",ef="u-hz",tf="u-vt",nf="u-title",of="u-wrap",lf="u-under",sf="u-over",rf="u-axis",Mn="u-off",af="u-select",
cf="u-cursor-x",uf="u-cursor-y",ff="u-cursor-pt",df="u-legend",pf="u-live",mf="u-inline",hf="u-series",_f="u-marker",Mi="\\
u-label",gf="u-value",Ao="width",Lo="height";var Ai="bottom",so="left",Ss="right",Vs="#000",Li=Vs+"0",ks="mousemove",Pi="mousedown",xs="mouseup",Ci="mouseenter",Oi="\\
mouseleave",Ni="dblclick",yf="resize",vf="scroll",Di="change",vl="dppxchange",Is="--",po=typeof window<"u",As=po?document:
null,io=po?window:null,wf=po?navigator:null,ae,hl;function Ls(){let e=devicePixelRatio;ae!=e&&(ae=e,hl&&Cs(Di,hl,Ls),hl=
matchMedia(\`(min-resolution: \${ae-.001}dppx) and (max-resolution: \${ae+.001}dppx)\`),An(Di,hl,Ls),io.dispatchEvent(new CustomEvent(
vl)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function Ps(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ke(e,t,n){e.style[t]=n+"px"}function Dt(e,t,n,o){let l=As.createElement(e);return t!=null&&ht(l,
t),n?.insertBefore(l,o),l}function Rt(e,t){return Dt("div",e,t)}var Fi=new WeakMap;function qt(e,t,n,o,l){let i="transla\\
te("+t+"px,"+n+"px)",a=Fi.get(e);i!=a&&(e.style.transform=i,Fi.set(e,i),t<0||n<0||t>o||n>l?ht(e,Mn):Ps(e,Mn))}var Hi=new WeakMap;
function $i(e,t,n){let o=t+n,l=Hi.get(e);o!=l&&(Hi.set(e,o),e.style.background=t,e.style.borderColor=n)}var Vi=new WeakMap;
function Ii(e,t,n,o){let l=t+""+n,i=Vi.get(e);l!=i&&(Vi.set(e,l),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
o?-t/2+"px":0,e.style.marginTop=o?-n/2+"px":0)}var Ws={passive:!0},bf={...Ws,capture:!0};function An(e,t,n,o){t.addEventListener(
e,n,o?bf:Ws)}function Cs(e,t,n,o){t.removeEventListener(e,n,Ws)}po&&Ls();function Ft(e,t,n,o){let l;n=n||0,o=o||t.length-
1;let i=o<=2147483647;for(;o-n>1;)l=i?n+o>>1:_t((n+o)/2),t[l]<e?n=l:o=l;return e-t[n]<=t[o]-e?n:o}function ma(e){return(n,o,l)=>{
let i=-1,a=-1;for(let u=o;u<=l;u++)if(e(n[u])){i=u;break}for(let u=l;u>=o;u--)if(e(n[u])){a=u;break}return[i,a]}}var ha=e=>e!=
null,_a=e=>e!=null&&e>0,Sl=ma(ha),Sf=ma(_a);function kf(e,t,n,o=0,l=!1){let i=l?Sf:Sl,a=l?_a:ha;[t,n]=i(e,t,n);let u=e[t],
h=e[t];if(t>-1)if(o==1)u=e[t],h=e[n];else if(o==-1)u=e[n],h=e[t];else for(let f=t;f<=n;f++){let y=e[f];a(y)&&(y<u?u=y:y>
h&&(h=y))}return[u??me,h??-me]}function kl(e,t,n,o){let l=Ui(e),i=Ui(t);e==t&&(l==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Zt:ga,u=l==1?_t:Tt,h=i==1?Tt:_t,f=u(a(Ve(e))),y=h(a(Ve(t))),g=ao(n,f),p=ao(n,y);return n==10&&(f<0&&(g=he(g,-f)),y<0&&(p=
he(p,-y))),o||n==2?(e=g*l,t=p*i):(e=ba(e,g),t=xl(t,p)),[e,t]}function zs(e,t,n,o){let l=kl(e,t,n,o);return e==0&&(l[0]=0),
t==0&&(l[1]=0),l}var Us=.1,Wi={mode:3,pad:Us},Co={pad:0,soft:null,mode:0},xf={min:Co,max:Co};function wl(e,t,n,o){return El(
n)?zi(e,t,n):(Co.pad=n,Co.soft=o?0:null,Co.mode=o?3:0,zi(e,t,xf))}function re(e,t){return e??t}function Ef(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function zi(e,t,n){let o=n.min,l=n.max,i=re(o.pad,
0),a=re(l.pad,0),u=re(o.hard,-me),h=re(l.hard,me),f=re(o.soft,me),y=re(l.soft,-me),g=re(o.mode,0),p=re(l.mode,0),w=t-e,k=Zt(
w),M=ot(Ve(e),Ve(t)),O=Zt(M),D=Ve(O-k);(w<1e-24||D>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&f!=me&&(i=0),p==2&&y!=-me&&(a=
0)));let S=w||M||1e3,F=Zt(S),T=ao(10,_t(F)),G=S*(w==0?e==0?.1:1:i),L=he(ba(e-G,T/10),24),Y=e>=f&&(g==1||g==3&&L<=f||g==2&&
L>=f)?f:me,q=ot(u,L<Y&&e>=Y?Y:Ht(Y,L)),Q=S*(w==0?t==0?.1:1:a),z=he(xl(t+Q,T/10),24),R=t<=y&&(p==1||p==3&&z>=y||p==2&&z<=
y)?y:-me,Z=Ht(h,z>R&&t<=R?R:ot(R,z));return q==Z&&q==0&&(Z=100),[q,Z]}var Rf=new Intl.NumberFormat(po?wf.language:"en-US"),
Bs=e=>Rf.format(e),gt=Math,yl=gt.PI,Ve=gt.abs,_t=gt.floor,$e=gt.round,Tt=gt.ceil,Ht=gt.min,ot=gt.max,ao=gt.pow,Ui=gt.sign,
Zt=gt.log10,ga=gt.log2,Tf=(e,t=1)=>gt.sinh(e)*t,Es=(e,t=1)=>gt.asinh(e/t),me=1/0;function Bi(e){return(Zt((e^e>>31)-(e>>
31))|0)+1}function Os(e,t,n){return Ht(ot(e,t),n)}function ya(e){return typeof e=="function"}function ne(e){return ya(e)?
e:()=>e}var Mf=()=>{},va=e=>e,wa=(e,t)=>t,Af=e=>null,Gi=e=>!0,qi=(e,t)=>e==t,Lf=/\\.\\d*?(?=9{6,}|0{6,})/gm,Ln=e=>{if(ka(e)||
dn.has(e))return e;let t=\`\${e}\`,n=t.match(Lf);if(n==null)return e;let o=n[0].length-1;if(t.indexOf("e-")!=-1){let[l,i]=t.
split("e");return+\`\${Ln(l)}e\${i}\`}return he(e,o)};function Rn(e,t){return Ln(he(Ln(e/t))*t)}function xl(e,t){return Ln(Tt(
Ln(e/t))*t)}function ba(e,t){return Ln(_t(Ln(e/t))*t)}function he(e,t=0){if(ka(e))return e;let n=10**t,o=e*n*(1+Number.EPSILON);
return $e(o)/n}var dn=new Map;function Sa(e){return((""+e).split(".")[1]||"").length}function No(e,t,n,o){let l=[],i=o.map(
Sa);for(let a=t;a<n;a++){let u=Ve(a),h=he(ao(e,a),u);for(let f=0;f<o.length;f++){let y=e==10?+\`\${o[f]}e\${a}\`:o[f]*h,g=(a>=
0?0:u)+(a>=i[f]?0:i[f]),p=e==10?y:he(y,g);l.push(p),dn.set(p,g)}}return l}var Oo={},Gs=[],co=[null,null],fn=Array.isArray,
ka=Number.isInteger,Pf=e=>e===void 0;function ji(e){return typeof e=="string"}function El(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Cf(e){return e!=null&&typeof e=="object"}var Of=Object.getPrototypeOf(
Uint8Array),xa="__proto__";function uo(e,t=El){let n;if(fn(e)){let o=e.find(l=>l!=null);if(fn(o)||t(o)){n=Array(e.length);
for(let l=0;l<e.length;l++)n[l]=uo(e[l],t)}else n=e.slice()}else if(e instanceof Of)n=e.slice();else if(t(e)){n={};for(let o in e)
o!=xa&&(n[o]=uo(e[o],t))}else n=e;return n}function Ne(e){let t=arguments;for(let n=1;n<t.length;n++){let o=t[n];for(let l in o)
l!=xa&&(El(e[l])?Ne(e[l],uo(o[l])):e[l]=uo(o[l]))}return e}var Nf=0,Df=1,Ff=2;function Hf(e,t,n){for(let o=0,l,i=-1;o<t.
length;o++){let a=t[o];if(a>i){for(l=a-1;l>=0&&e[l]==null;)e[l--]=null;for(l=a+1;l<n&&e[l]==null;)e[i=l++]=null}}}function $f(e,t){
if(Wf(e)){let a=e[0].slice();for(let u=1;u<e.length;u++)a.push(...e[u].slice(1));return zf(a[0])||(a=If(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let h=e[a][0],f=h.length;for(let y=0;y<f;y++)n.add(h[y])}let o=[Array.from(n).sort((a,u)=>a-
u)],l=o[0].length,i=new Map;for(let a=0;a<l;a++)i.set(o[0][a],a);for(let a=0;a<e.length;a++){let u=e[a],h=u[0];for(let f=1;f<
u.length;f++){let y=u[f],g=Array(l).fill(void 0),p=t?t[a][f]:Df,w=[];for(let k=0;k<y.length;k++){let M=y[k],O=i.get(h[k]);
M===null?p!=Nf&&(g[O]=M,p==Ff&&w.push(O)):g[O]=M}Hf(g,w,l),o.push(g)}}return o}var Vf=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function If(e){let t=e[0],n=t.length,o=Array(n);for(let i=0;i<o.length;i++)o[i]=i;o.sort(
(i,a)=>t[i]-t[a]);let l=[];for(let i=0;i<e.length;i++){let a=e[i],u=Array(n);for(let h=0;h<n;h++)u[h]=a[o[h]];l.push(u)}
return l}function Wf(e){let t=e[0][0],n=t.length;for(let o=1;o<e.length;o++){let l=e[o][0];if(l.length!=n)return!1;if(l!=
t){for(let i=0;i<n;i++)if(l[i]!=t[i])return!1}}return!0}function zf(e,t=100){let n=e.length;if(n<=1)return!0;let o=0,l=n-
1;for(;o<=l&&e[o]==null;)o++;for(;l>=o&&e[l]==null;)l--;if(l<=o)return!0;let i=ot(1,_t((l-o+1)/t));for(let a=e[o],u=o+i;u<=
l;u+=i){let h=e[u];if(h!=null){if(h<=a)return!1;a=h}}return!0}var Ea=["January","February","March","April","May","June",
"July","August","September","October","November","December"],Ra=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function Ta(e){return e.slice(0,3)}var Uf=Ra.map(Ta),Bf=Ea.map(Ta),Gf={MMMM:Ea,MMM:Bf,WWWW:Ra,WWW:Uf};function Mo(e){
return(e<10?"0":"")+e}function qf(e){return(e<10?"00":e<100?"0":"")+e}var jf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Mo(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Mo(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Mo(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Mo(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Mo(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>qf(e.getMilliseconds())};function qs(e,t){t=t||Gf;let n=[],o=/\\{([a-z]+)\\}|[^{]+/gi,l;for(;l=o.exec(
e);)n.push(l[0][0]=="{"?jf[l[1]]:l[0]);return i=>{let a="";for(let u=0;u<n.length;u++)a+=typeof n[u]=="string"?n[u]:n[u](
i,t);return a}}var Kf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function Yf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==Kf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var Ma=e=>e%1==0,bl=[1,2,2.5,5],Jf=No(10,-32,0,bl),Aa=No(10,0,32,bl),Qf=Aa.filter(Ma),Tn=Jf.concat(
Aa),js=\`
\`,La="{YYYY}",Ki=js+La,Pa="{M}/{D}",Po=js+Pa,_l=Po+"/{YY}",Ca="{aa}",Zf="{h}:{mm}",ro=Zf+Ca,Yi=js+ro,Ji=":{ss}",ue=null;
function Oa(e){let t=e*1e3,n=t*60,o=n*60,l=o*24,i=l*30,a=l*365,h=(e==1?No(10,0,3,bl).filter(Ma):No(10,-3,0,bl)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,l,l*2,l*3,l*4,l*5,l*6,l*7,l*8,l*9,l*10,l*15,i,i*2,i*
3,i*4,i*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),f=[[a,La,ue,ue,ue,ue,ue,ue,1],[l*28,"{MMM}",Ki,ue,ue,ue,ue,ue,1],[l,Pa,Ki,ue,
ue,ue,ue,ue,1],[o,"{h}"+Ca,_l,ue,Po,ue,ue,ue,1],[n,ro,_l,ue,Po,ue,ue,ue,1],[t,Ji,_l+" "+ro,ue,Po+" "+ro,ue,Yi,ue,1],[e,Ji+
".{fff}",_l+" "+ro,ue,Po+" "+ro,ue,Yi,ue,1]];function y(g){return(p,w,k,M,O,D)=>{let S=[],F=O>=a,T=O>=i&&O<a,G=g(k),L=he(
G*e,3),Y=Rs(G.getFullYear(),F?0:G.getMonth(),T||F?1:G.getDate()),q=he(Y*e,3);if(T||F){let Q=T?O/i:0,z=F?O/a:0,R=L==q?L:he(
Rs(Y.getFullYear()+z,Y.getMonth()+Q,1)*e,3),Z=new Date($e(R/e)),$=Z.getFullYear(),j=Z.getMonth();for(let U=0;R<=M;U++){let oe=Rs(
$+z*U,j+Q*U,1),W=oe-g(he(oe*e,3));R=he((+oe+W)*e,3),R<=M&&S.push(R)}}else{let Q=O>=l?l:O,z=_t(k)-_t(L),R=q+z+xl(L-q,Q);S.
push(R);let Z=g(R),$=Z.getHours()+Z.getMinutes()/n+Z.getSeconds()/o,j=O/o,U=p.axes[w]._space,oe=D/U;for(;R=he(R+O,e==1?0:
3),!(R>M);)if(j>1){let W=_t(he($+j,6))%24,le=g(R).getHours()-W;le>1&&(le=-1),R-=le*o,$=($+j)%24;let de=S[S.length-1];he(
(R-de)/O,3)*oe>=.7&&S.push(R)}else S.push(R)}return S}}return[h,f,y]}var[Xf,ed,td]=Oa(1),[nd,od,ld]=Oa(.001);No(2,-53,53,
[1]);function Qi(e,t){return e.map(n=>n.map((o,l)=>l==0||l==8||o==null?o:t(l==1||n[8]==0?o:n[1]+o)))}function Zi(e,t){return(n,o,l,i,a)=>{
let u=t.find(k=>a>=k[0])||t[t.length-1],h,f,y,g,p,w;return o.map(k=>{let M=e(k),O=M.getFullYear(),D=M.getMonth(),S=M.getDate(),
F=M.getHours(),T=M.getMinutes(),G=M.getSeconds(),L=O!=h&&u[2]||D!=f&&u[3]||S!=y&&u[4]||F!=g&&u[5]||T!=p&&u[6]||G!=w&&u[7]||
u[1];return h=O,f=D,y=S,g=F,p=T,w=G,L(M)})}}function sd(e,t){let n=qs(t);return(o,l,i,a,u)=>l.map(h=>n(e(h)))}function Rs(e,t,n){
return new Date(e,t,n)}function Xi(e,t){return t(e)}var rd="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function ea(e,t){return(n,o,l,i)=>i==
null?Is:t(e(o))}function id(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function ad(e,t){return e.series[t].fill(e,t)}var cd={show:!0,live:!0,isolate:!1,mount:Mf,markers:{show:!0,width:2,stroke:id,
fill:ad,dash:"solid"},idx:null,idxs:null,values:[]};function ud(e,t){let n=e.cursor.points,o=Rt(),l=n.size(e,t);ke(o,Ao,
l),ke(o,Lo,l);let i=l/-2;ke(o,"marginLeft",i),ke(o,"marginTop",i);let a=n.width(e,t,l);return a&&ke(o,"borderWidth",a),o}
function fd(e,t){let n=e.series[t].points;return n._fill||n._stroke}function dd(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function pd(e,t){return e.series[t].points.size}var Ts=[0,0];function md(e,t,n){return Ts[0]=t,Ts[1]=n,Ts}function gl(e,t,n,o=!0){
return l=>{l.button==0&&(!o||l.target==t)&&n(l)}}function Ms(e,t,n,o=!0){return l=>{(!o||l.target==t)&&n(l)}}var hd={show:!0,
x:!0,y:!0,lock:!1,move:md,points:{one:!1,show:ud,size:pd,width:0,stroke:dd,fill:fd},bind:{mousedown:gl,mouseup:gl,click:gl,
dblclick:gl,mousemove:Ms,mouseleave:Ms,mouseenter:Ms},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,o,l)=>o-l,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Na={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Ks=Ne({},Na,
{filter:wa}),Da=Ne({},Ks,{size:10}),Fa=Ne({},Na,{show:!1}),Ys='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Ha="bold "+Ys,$a=1.5,ta={show:!0,scale:"x",stroke:Vs,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ha,
side:2,grid:Ks,ticks:Da,border:Fa,font:Ys,lineGap:$a,rotate:0},_d="Value",gd="Time",na={show:!0,scale:"x",auto:!1,sorted:1,
min:me,max:-me,idxs:[]};function yd(e,t,n,o,l){return t.map(i=>i==null?"":Bs(i))}function vd(e,t,n,o,l,i,a){let u=[],h=dn.
get(l)||0;n=a?n:he(xl(n,l),h);for(let f=n;f<=o;f=he(f+l,h))u.push(Object.is(f,-0)?0:f);return u}function Ns(e,t,n,o,l,i,a){
let u=[],h=e.scales[e.axes[t].scale].log,f=h==10?Zt:ga,y=_t(f(n));l=ao(h,y),h==10&&(l=Tn[Ft(l,Tn)]);let g=n,p=l*h;h==10&&
(p=Tn[Ft(p,Tn)]);do u.push(g),g=g+l,h==10&&!dn.has(g)&&(g=he(g,dn.get(l))),g>=p&&(l=g,p=l*h,h==10&&(p=Tn[Ft(p,Tn)]));while(g<=
o);return u}function wd(e,t,n,o,l,i,a){let h=e.scales[e.axes[t].scale].asinh,f=o>h?Ns(e,t,ot(h,n),o,l):[h],y=o>=0&&n<=0?
[0]:[];return(n<-h?Ns(e,t,ot(h,-o),-n,l):[h]).reverse().map(p=>-p).concat(y,f)}var Va=/./,bd=/[12357]/,Sd=/[125]/,oa=/1/,
Ds=(e,t,n,o)=>e.map((l,i)=>t==4&&l==0||i%o==0&&n.test(l.toExponential()[l<0?1:0])?l:null);function kd(e,t,n,o,l){let i=e.
axes[n],a=i.scale,u=e.scales[a],h=e.valToPos,f=i._space,y=h(10,a),g=h(9,a)-y>=f?Va:h(7,a)-y>=f?bd:h(5,a)-y>=f?Sd:oa;if(g==
oa){let p=Ve(h(1,a)-y);if(p<f)return Ds(t.slice().reverse(),u.distr,g,Tt(f/p)).reverse()}return Ds(t,u.distr,g,1)}function xd(e,t,n,o,l){
let i=e.axes[n],a=i.scale,u=i._space,h=e.valToPos,f=Ve(h(1,a)-h(2,a));return f<u?Ds(t.slice().reverse(),3,Va,Tt(u/f)).reverse():
t}function Ed(e,t,n,o){return o==null?Is:t==null?"":Bs(t)}var la={show:!0,scale:"y",stroke:Vs,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Ha,side:3,grid:Ks,ticks:Da,border:Fa,font:Ys,lineGap:$a,rotate:0};function Rd(e,t){let n=3+
(e||1)*2;return he(n*t,3)}function Td(e,t){let{scale:n,idxs:o}=e.series[0],l=e._data[0],i=e.valToPos(l[o[0]],n,!0),a=e.valToPos(
l[o[1]],n,!0),u=Ve(a-i),h=e.series[t],f=u/(h.points.space*ae);return o[1]-o[0]<=f}var sa={scale:null,auto:!0,sorted:0,min:me,
max:-me},Ia=(e,t,n,o,l)=>l,ra={show:!0,auto:!0,sorted:0,gaps:Ia,alpha:1,facets:[Ne({},sa,{scale:"x"}),Ne({},sa,{scale:"y"})]},
ia={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Ia,alpha:1,points:{show:Td,filter:null},values:null,min:me,max:-me,
idxs:[],path:null,clip:null};function Md(e,t,n,o,l){return n/10}var Wa={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Ad=Ne({},Wa,{time:!1,ori:1}),aa={};function za(e,t){let n=aa[e];return n||(n={key:e,plots:[],sub(o){
n.plots.push(o)},unsub(o){n.plots=n.plots.filter(l=>l!=o)},pub(o,l,i,a,u,h,f){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
l&&n.plots[y].pub(o,l,i,a,u,h,f)}},e!=null&&(aa[e]=n)),n}var fo=1,Fs=2;function Pn(e,t,n){let o=e.mode,l=e.series[t],i=o==
2?e._data[t]:e._data,a=e.scales,u=e.bbox,h=i[0],f=o==2?i[1]:i[t],y=o==2?a[l.facets[0].scale]:a[e.series[0].scale],g=o==2?
a[l.facets[1].scale]:a[l.scale],p=u.left,w=u.top,k=u.width,M=u.height,O=e.valToPosH,D=e.valToPosV;return y.ori==0?n(l,h,
f,y,g,O,D,p,w,k,M,Tl,mo,Al,Ba,qa):n(l,h,f,y,g,D,O,w,p,M,k,Ml,ho,Zs,Ga,ja)}function Js(e,t){let n=0,o=0,l=re(e.bands,Gs);
for(let i=0;i<l.length;i++){let a=l[i];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?
1:o==3?2:0]}function Ld(e,t,n,o,l){let i=e.mode,a=e.series[t],u=i==2?a.facets[1].scale:a.scale,h=e.scales[u];return l==-1?
h.min:l==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Xt(e,t,n,o,l,i){return Pn(e,t,(a,u,h,f,y,g,p,w,k,M,O)=>{let D=a.
pxRound,S=f.dir*(f.ori==0?1:-1),F=f.ori==0?mo:ho,T,G;S==1?(T=n,G=o):(T=o,G=n);let L=D(g(u[T],f,M,w)),Y=D(p(h[T],y,O,k)),
q=D(g(u[G],f,M,w)),Q=D(p(i==1?y.max:y.min,y,O,k)),z=new Path2D(l);return F(z,q,Q),F(z,L,Q),F(z,L,Y),z})}function Rl(e,t,n,o,l,i){
let a=null;if(e.length>0){a=new Path2D;let u=t==0?Al:Zs,h=n;for(let g=0;g<e.length;g++){let p=e[g];if(p[1]>p[0]){let w=p[0]-
h;w>0&&u(a,h,o,w,o+i),h=p[1]}}let f=n+l-h,y=10;f>0&&u(a,h,o-y/2,f,o+i+y)}return a}function Pd(e,t,n){let o=e[e.length-1];
o&&o[0]==t?o[1]=n:e.push([t,n])}function Qs(e,t,n,o,l,i,a){let u=[],h=e.length;for(let f=l==1?n:o;f>=n&&f<=o;f+=l)if(t[f]===
null){let g=f,p=f;if(l==1)for(;++f<=o&&t[f]===null;)p=f;else for(;--f>=n&&t[f]===null;)p=f;let w=i(e[g]),k=p==g?w:i(e[p]),
M=g-l;w=a<=0&&M>=0&&M<h?i(e[M]):w;let D=p+l;k=a>=0&&D>=0&&D<h?i(e[D]):k,k>=w&&u.push([w,k])}return u}function ca(e){return e==
0?va:e==1?$e:t=>Rn(t,e)}function Ua(e){let t=e==0?Tl:Ml,n=e==0?(l,i,a,u,h,f)=>{l.arcTo(i,a,u,h,f)}:(l,i,a,u,h,f)=>{l.arcTo(
a,i,h,u,f)},o=e==0?(l,i,a,u,h)=>{l.rect(i,a,u,h)}:(l,i,a,u,h)=>{l.rect(a,i,h,u)};return(l,i,a,u,h,f=0,y=0)=>{f==0&&y==0?
o(l,i,a,u,h):(f=Ht(f,u/2,h/2),y=Ht(y,u/2,h/2),t(l,i+f,a),n(l,i+u,a,i+u,a+h,f),n(l,i+u,a+h,i,a+h,y),n(l,i,a+h,i,a,y),n(l,
i,a,i+u,a,f),l.closePath())}}var Tl=(e,t,n)=>{e.moveTo(t,n)},Ml=(e,t,n)=>{e.moveTo(n,t)},mo=(e,t,n)=>{e.lineTo(t,n)},ho=(e,t,n)=>{
e.lineTo(n,t)},Al=Ua(0),Zs=Ua(1),Ba=(e,t,n,o,l,i)=>{e.arc(t,n,o,l,i)},Ga=(e,t,n,o,l,i)=>{e.arc(n,t,o,l,i)},qa=(e,t,n,o,l,i,a)=>{
e.bezierCurveTo(t,n,o,l,i,a)},ja=(e,t,n,o,l,i,a)=>{e.bezierCurveTo(n,t,l,o,a,i)};function Ka(e){return(t,n,o,l,i)=>Pn(t,
n,(a,u,h,f,y,g,p,w,k,M,O)=>{let{pxRound:D,points:S}=a,F,T;f.ori==0?(F=Tl,T=Ba):(F=Ml,T=Ga);let G=he(S.width*ae,3),L=(S.size-
S.width)/2*ae,Y=he(L*2,3),q=new Path2D,Q=new Path2D,{left:z,top:R,width:Z,height:$}=t.bbox;Al(Q,z-Y,R-Y,Z+Y*2,$+Y*2);let j=U=>{
if(h[U]!=null){let oe=D(g(u[U],f,M,w)),W=D(p(h[U],y,O,k));F(q,oe+L,W),T(q,oe,W,L,0,yl*2)}};if(i)i.forEach(j);else for(let U=o;U<=
l;U++)j(U);return{stroke:G>0?q:null,fill:q,clip:Q,flags:fo|Fs}})}function Ya(e){return(t,n,o,l,i,a)=>{o!=l&&(i!=o&&a!=o&&
e(t,n,o),i!=l&&a!=l&&e(t,n,l),e(t,n,a))}}var Cd=Ya(mo),Od=Ya(ho);function Ja(e){let t=re(e?.alignGaps,0);return(n,o,l,i)=>Pn(
n,o,(a,u,h,f,y,g,p,w,k,M,O)=>{[l,i]=Sl(h,l,i);let D=a.pxRound,S=$=>D(g($,f,M,w)),F=$=>D(p($,y,O,k)),T,G;f.ori==0?(T=mo,G=
Cd):(T=ho,G=Od);let L=f.dir*(f.ori==0?1:-1),Y={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:fo},q=Y.stroke,
Q=!1;if(i-l>=M*4){let $=V=>n.posToVal(V,f.key,!0),j=null,U=null,oe,W,lt,xe=S(u[L==1?l:i]),le=S(u[l]),de=S(u[i]),ee=$(L==
1?le+1:de-1);for(let V=L==1?l:i;V>=l&&V<=i;V+=L){let De=u[V],Ee=(L==1?De<ee:De>ee)?xe:S(De),ce=h[V];Ee==xe?ce!=null?(W=ce,
j==null?(T(q,Ee,F(W)),oe=j=U=W):W<j?j=W:W>U&&(U=W)):ce===null&&(Q=!0):(j!=null&&G(q,xe,F(j),F(U),F(oe),F(W)),ce!=null?(W=
ce,T(q,Ee,F(W)),j=U=oe=W):(j=U=null,ce===null&&(Q=!0)),xe=Ee,ee=$(xe+L))}j!=null&&j!=U&&lt!=xe&&G(q,xe,F(j),F(U),F(oe),F(
W))}else for(let $=L==1?l:i;$>=l&&$<=i;$+=L){let j=h[$];j===null?Q=!0:j!=null&&T(q,S(u[$]),F(j))}let[R,Z]=Js(n,o);if(a.fill!=
null||R!=0){let $=Y.fill=new Path2D(q),j=a.fillTo(n,o,a.min,a.max,R),U=F(j),oe=S(u[l]),W=S(u[i]);L==-1&&([W,oe]=[oe,W]),
T($,W,U),T($,oe,U)}if(!a.spanGaps){let $=[];Q&&$.push(...Qs(u,h,l,i,L,S,t)),Y.gaps=$=a.gaps(n,o,l,i,$),Y.clip=Rl($,f.ori,
w,k,M,O)}return Z!=0&&(Y.band=Z==2?[Xt(n,o,l,i,q,-1),Xt(n,o,l,i,q,1)]:Xt(n,o,l,i,q,Z)),Y})}function Nd(e){let t=re(e.align,
1),n=re(e.ascDesc,!1),o=re(e.alignGaps,0),l=re(e.extend,!1);return(i,a,u,h)=>Pn(i,a,(f,y,g,p,w,k,M,O,D,S,F)=>{[u,h]=Sl(g,
u,h);let T=f.pxRound,{left:G,width:L}=i.bbox,Y=le=>T(k(le,p,S,O)),q=le=>T(M(le,w,F,D)),Q=p.ori==0?mo:ho,z={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:fo},R=z.stroke,Z=p.dir*(p.ori==0?1:-1),$=q(g[Z==1?u:h]),j=Y(y[Z==1?u:h]),U=j,
oe=j;l&&t==-1&&(oe=G,Q(R,oe,$)),Q(R,j,$);for(let le=Z==1?u:h;le>=u&&le<=h;le+=Z){let de=g[le];if(de==null)continue;let ee=Y(
y[le]),V=q(de);t==1?Q(R,ee,$):Q(R,U,V),Q(R,ee,V),$=V,U=ee}let W=U;l&&t==1&&(W=G+L,Q(R,W,$));let[lt,xe]=Js(i,a);if(f.fill!=
null||lt!=0){let le=z.fill=new Path2D(R),de=f.fillTo(i,a,f.min,f.max,lt),ee=q(de);Q(le,W,ee),Q(le,oe,ee)}if(!f.spanGaps){
let le=[];le.push(...Qs(y,g,u,h,Z,Y,o));let de=f.width*ae/2,ee=n||t==1?de:-de,V=n||t==-1?-de:de;le.forEach(De=>{De[0]+=ee,
De[1]+=V}),z.gaps=le=f.gaps(i,a,u,h,le),z.clip=Rl(le,p.ori,O,D,S,F)}return xe!=0&&(z.band=xe==2?[Xt(i,a,u,h,R,-1),Xt(i,a,
u,h,R,1)]:Xt(i,a,u,h,R,xe)),z})}function ua(e,t,n,o,l,i,a=me){if(e.length>1){let u=null;for(let h=0,f=1/0;h<e.length;h++)
if(t[h]!==void 0){if(u!=null){let y=Ve(e[h]-e[u]);y<f&&(f=y,a=Ve(n(e[h],o,l,i)-n(e[u],o,l,i)))}u=h}}return a}function Dd(e){
e=e||Oo;let t=re(e.size,[.6,me,1]),n=e.align||0,o=e.gap||0,l=e.radius;l=l==null?[0,0]:typeof l=="number"?[l,0]:l;let i=ne(
l),a=1-t[0],u=re(t[1],me),h=re(t[2],1),f=re(e.disp,Oo),y=re(e.each,w=>{}),{fill:g,stroke:p}=f;return(w,k,M,O)=>Pn(w,k,(D,S,F,T,G,L,Y,q,Q,z,R)=>{
let Z=D.pxRound,$=n,j=o*ae,U=u*ae,oe=h*ae,W,lt;T.ori==0?[W,lt]=i(w,k):[lt,W]=i(w,k);let xe=T.dir*(T.ori==0?1:-1),le=T.ori==
0?Al:Zs,de=T.ori==0?y:(C,_e,Fe,Dn,hn,Vt,_n)=>{y(C,_e,Fe,hn,Dn,_n,Vt)},ee=re(w.bands,Gs).find(C=>C.series[0]==k),V=ee!=null?
ee.dir:0,De=D.fillTo(w,k,D.min,D.max,V),Ze=Z(Y(De,G,R,Q)),Ee,ce,Mt,at=z,Te=Z(D.width*ae),$t=!1,jt=null,yt=null,nn=null,Cn=null;
g!=null&&(Te==0||p!=null)&&($t=!0,jt=g.values(w,k,M,O),yt=new Map,new Set(jt).forEach(C=>{C!=null&&yt.set(C,new Path2D)}),
Te>0&&(nn=p.values(w,k,M,O),Cn=new Map,new Set(nn).forEach(C=>{C!=null&&Cn.set(C,new Path2D)})));let{x0:On,size:_o}=f;if(On!=
null&&_o!=null){$=1,S=On.values(w,k,M,O),On.unit==2&&(S=S.map(Fe=>w.posToVal(q+Fe*z,T.key,!0)));let C=_o.values(w,k,M,O);
_o.unit==2?ce=C[0]*z:ce=L(C[0],T,z,q)-L(0,T,z,q),at=ua(S,F,L,T,z,q,at),Mt=at-ce+j}else at=ua(S,F,L,T,z,q,at),Mt=at*a+j,ce=
at-Mt;Mt<1&&(Mt=0),Te>=ce/2&&(Te=0),Mt<5&&(Z=va);let $o=Mt>0,pn=at-Mt-($o?Te:0);ce=Z(Os(pn,oe,U)),Ee=($==0?ce/2:$==xe?0:
ce)-$*xe*(($==0?j/2:0)+($o?Te/2:0));let Xe={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Nn=$t?null:new Path2D,
Kt=null;if(ee!=null)Kt=w.data[ee.series[1]];else{let{y0:C,y1:_e}=f;C!=null&&_e!=null&&(F=_e.values(w,k,M,O),Kt=C.values(
w,k,M,O))}let mn=W*ce,J=lt*ce;for(let C=xe==1?M:O;C>=M&&C<=O;C+=xe){let _e=F[C];if(_e==null)continue;if(Kt!=null){let st=Kt[C]??
0;if(_e-st==0)continue;Ze=Y(st,G,R,Q)}let Fe=T.distr!=2||f!=null?S[C]:C,Dn=L(Fe,T,z,q),hn=Y(re(_e,De),G,R,Q),Vt=Z(Dn-Ee),
_n=Z(ot(hn,Ze)),ct=Z(Ht(hn,Ze)),vt=_n-ct;if(_e!=null){let st=_e<0?J:mn,At=_e<0?mn:J;$t?(Te>0&&nn[C]!=null&&le(Cn.get(nn[C]),
Vt,ct+_t(Te/2),ce,ot(0,vt-Te),st,At),jt[C]!=null&&le(yt.get(jt[C]),Vt,ct+_t(Te/2),ce,ot(0,vt-Te),st,At)):le(Nn,Vt,ct+_t(
Te/2),ce,ot(0,vt-Te),st,At),de(w,k,C,Vt-Te/2,ct,ce+Te,vt)}}return Te>0?Xe.stroke=$t?Cn:Nn:$t||(Xe._fill=D.width==0?D._fill:
D._stroke??D._fill,Xe.width=0),Xe.fill=$t?yt:Nn,Xe})}function Fd(e,t){let n=re(t?.alignGaps,0);return(o,l,i,a)=>Pn(o,l,(u,h,f,y,g,p,w,k,M,O,D)=>{
[i,a]=Sl(f,i,a);let S=u.pxRound,F=W=>S(p(W,y,O,k)),T=W=>S(w(W,g,D,M)),G,L,Y;y.ori==0?(G=Tl,Y=mo,L=qa):(G=Ml,Y=ho,L=ja);let q=y.
dir*(y.ori==0?1:-1),Q=F(h[q==1?i:a]),z=Q,R=[],Z=[];for(let W=q==1?i:a;W>=i&&W<=a;W+=q)if(f[W]!=null){let xe=h[W],le=F(xe);
R.push(z=le),Z.push(T(f[W]))}let $={stroke:e(R,Z,G,Y,L,S),fill:null,clip:null,band:null,gaps:null,flags:fo},j=$.stroke,[
U,oe]=Js(o,l);if(u.fill!=null||U!=0){let W=$.fill=new Path2D(j),lt=u.fillTo(o,l,u.min,u.max,U),xe=T(lt);Y(W,z,xe),Y(W,Q,
xe)}if(!u.spanGaps){let W=[];W.push(...Qs(h,f,i,a,q,F,n)),$.gaps=W=u.gaps(o,l,i,a,W),$.clip=Rl(W,y.ori,k,M,O,D)}return oe!=
0&&($.band=oe==2?[Xt(o,l,i,a,j,-1),Xt(o,l,i,a,j,1)]:Xt(o,l,i,a,j,oe)),$})}function Hd(e){return Fd($d,e)}function $d(e,t,n,o,l,i){
let a=e.length;if(a<2)return null;let u=new Path2D;if(n(u,e[0],t[0]),a==2)o(u,e[1],t[1]);else{let h=Array(a),f=Array(a-1),
y=Array(a-1),g=Array(a-1);for(let p=0;p<a-1;p++)y[p]=t[p+1]-t[p],g[p]=e[p+1]-e[p],f[p]=y[p]/g[p];h[0]=f[0];for(let p=1;p<
a-1;p++)f[p]===0||f[p-1]===0||f[p-1]>0!=f[p]>0?h[p]=0:(h[p]=3*(g[p-1]+g[p])/((2*g[p]+g[p-1])/f[p-1]+(g[p]+2*g[p-1])/f[p]),
isFinite(h[p])||(h[p]=0));h[a-1]=f[a-2];for(let p=0;p<a-1;p++)l(u,e[p]+g[p]/3,t[p]+h[p]*g[p]/3,e[p+1]-g[p]/3,t[p+1]-h[p+
1]*g[p]/3,e[p+1],t[p+1])}return u}var Hs=new Set;function fa(){for(let e of Hs)e.syncRect(!0)}po&&(An(yf,io,fa),An(vf,io,
fa,!0),An(vl,io,()=>{Je.pxRatio=ae}));var Vd=Ja(),Id=Ka();function da(e,t,n,o){return(o?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((i,a)=>$s(i,a,t,n))}function Wd(e,t){return e.map((n,o)=>o==0?{}:Ne({},t,n))}function $s(e,t,n,o){
return Ne({},t==0?n:o,e)}function Qa(e,t,n){return t==null?co:[t,n]}var zd=Qa;function Ud(e,t,n){return t==null?co:wl(t,
n,Us,!0)}function Za(e,t,n,o){return t==null?co:kl(t,n,e.scales[o].log,!1)}var Bd=Za;function Xa(e,t,n,o){return t==null?
co:zs(t,n,e.scales[o].log,!1)}var Gd=Xa;function qd(e,t,n,o,l){let i=ot(Bi(e),Bi(t)),a=t-e,u=Ft(l/o*a,n);do{let h=n[u],f=o*
h/a;if(f>=l&&i+(h<5?dn.get(h):0)<=17)return[h,f]}while(++u<n.length);return[0,0]}function pa(e){let t,n;return e=e.replace(
/(\\d+)px/,(o,l)=>(t=$e((n=+l)*ae))+"px"),[e,t,n]}function jd(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=he(t[2]*ae,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Je(e,t,n){let o={mode:re(e.mode,1)},l=o.mode;function i(r,c,d,m){
let _=c.valToPct(r);return m+d*(c.dir==-1?1-_:_)}function a(r,c,d,m){let _=c.valToPct(r);return m+d*(c.dir==-1?_:1-_)}function u(r,c,d,m){
return c.ori==0?i(r,c,d,m):a(r,c,d,m)}o.valToPosH=i,o.valToPosV=a;let h=!1;o.status=0;let f=o.root=Rt(Xu);if(e.id!=null&&
(f.id=e.id),ht(f,e.class),e.title){let r=Rt(nf,f);r.textContent=e.title}let y=Dt("canvas"),g=o.ctx=y.getContext("2d"),p=Rt(
of,f);An("click",p,r=>{r.target===k&&(ye!=qn||Re!=jn)&&Ye.click(o,r)},!0);let w=o.under=Rt(lf,p);p.appendChild(y);let k=o.
over=Rt(sf,p);e=uo(e);let M=+re(e.pxAlign,1),O=ca(M);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(o,e)||e)});let D=e.ms||
.001,S=o.series=l==1?da(e.series||[],na,ia,!1):Wd(e.series||[null],ra),F=o.axes=da(e.axes||[],ta,la,!0),T=o.scales={},G=o.
bands=e.bands||[];G.forEach(r=>{r.fill=ne(r.fill||null),r.dir=re(r.dir,-1)});let L=l==2?S[1].facets[0].scale:S[0].scale,
Y={axes:Dc,series:Lc},q=(e.drawOrder||["axes","series"]).map(r=>Y[r]);function Q(r){let c=r.distr==3?d=>Zt(d>0?d:r.clamp(
o,d,r.min,r.max,r.key)):r.distr==4?d=>Es(d,r.asinh):r.distr==100?d=>r.fwd(d):d=>d;return d=>{let m=c(d),{_min:_,_max:v}=r,
b=v-_;return(m-_)/b}}function z(r){let c=T[r];if(c==null){let d=(e.scales||Oo)[r]||Oo;if(d.from!=null){z(d.from);let m=Ne(
{},T[d.from],d,{key:r});m.valToPct=Q(m),T[r]=m}else{c=T[r]=Ne({},r==L?Wa:Ad,d),c.key=r;let m=c.time,_=c.range,v=fn(_);if((r!=
L||l==2&&!m)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?Wi:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?Wi:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&El(_))){let b=_;_=(x,E,A)=>E==null?co:wl(E,A,b)}c.range=ne(_||(m?zd:r==L?c.distr==3?Bd:c.
distr==4?Gd:Qa:c.distr==3?Za:c.distr==4?Xa:Ud)),c.auto=ne(v?!1:c.auto),c.clamp=ne(c.clamp||Md),c._min=c._max=null,c.valToPct=
Q(c)}}}z("x"),z("y"),l==1&&S.forEach(r=>{z(r.scale)}),F.forEach(r=>{z(r.scale)});for(let r in e.scales)z(r);let R=T[L],Z=R.
distr,$,j;R.ori==0?(ht(f,ef),$=i,j=a):(ht(f,tf),$=a,j=i);let U={};for(let r in T){let c=T[r];(c.min!=null||c.max!=null)&&
(U[r]={min:c.min,max:c.max},c.min=c.max=null)}let oe=e.tzDate||(r=>new Date($e(r/D))),W=e.fmtDate||qs,lt=D==1?td(oe):ld(
oe),xe=Zi(oe,Qi(D==1?ed:od,W)),le=ea(oe,Xi(rd,W)),de=[],ee=o.legend=Ne({},cd,e.legend),V=o.cursor=Ne({},hd,{drag:{y:l==2}},
e.cursor),De=ee.show,Ze=V.show,Ee=ee.markers;ee.idxs=de,Ee.width=ne(Ee.width),Ee.dash=ne(Ee.dash),Ee.stroke=ne(Ee.stroke),
Ee.fill=ne(Ee.fill);let ce,Mt,at,Te=[],$t=[],jt,yt=!1,nn={};if(ee.live){let r=S[1]?S[1].values:null;yt=r!=null,jt=yt?r(o,
1,0):{_:0};for(let c in jt)nn[c]=Is}if(De)if(ce=Dt("table",df,f),at=Dt("tbody",null,ce),ee.mount(o,ce),yt){Mt=Dt("thead",
null,ce,at);let r=Dt("tr",null,Mt);Dt("th",null,r);for(var Cn in jt)Dt("th",Mi,r).textContent=Cn}else ht(ce,mf),ee.live&&
ht(ce,pf);let On={show:!0},_o={show:!1};function $o(r,c){if(c==0&&(yt||!ee.live||l==2))return co;let d=[],m=Dt("tr",hf,at,
at.childNodes[c]);ht(m,r.class),r.show||ht(m,Mn);let _=Dt("th",null,m);if(Ee.show){let x=Rt(_f,_);if(c>0){let E=Ee.width(
o,c);E&&(x.style.border=E+"px "+Ee.dash(o,c)+" "+Ee.stroke(o,c)),x.style.background=Ee.fill(o,c)}}let v=Rt(Mi,_);r.label instanceof
HTMLElement?v.appendChild(r.label):v.textContent=r.label,c>0&&(Ee.show||(v.style.color=r.width>0?Ee.stroke(o,c):Ee.fill(
o,c)),Xe("click",_,x=>{if(V._lock)return;yn(x);let E=S.indexOf(r);if((x.ctrlKey||x.metaKey)!=ee.isolate){let A=S.some((P,N)=>N>
0&&N!=E&&P.show);S.forEach((P,N)=>{N>0&&Wt(N,A?N==E?On:_o:On,!0,Ce.setSeries)})}else Wt(E,{show:!r.show},!0,Ce.setSeries)},
!1),Hn&&Xe(Ci,_,x=>{V._lock||(yn(x),Wt(S.indexOf(r),Yn,!0,Ce.setSeries))},!1));for(var b in jt){let x=Dt("td",gf,m);x.textContent=
"--",d.push(x)}return[m,d]}let pn=new Map;function Xe(r,c,d,m=!0){let _=pn.get(c)||{},v=V.bind[r](o,c,d,m);v&&(An(r,c,_[r]=
v),pn.set(c,_))}function Nn(r,c,d){let m=pn.get(c)||{};for(let _ in m)(r==null||_==r)&&(Cs(_,c,m[_]),delete m[_]);r==null&&
pn.delete(c)}let Kt=0,mn=0,J=0,C=0,_e=0,Fe=0,Dn=_e,hn=Fe,Vt=J,_n=C,ct=0,vt=0,st=0,At=0;o.bbox={};let Pl=!1,Vo=!1,Fn=!1,gn=!1,
Io=!1,wt=!1;function Cl(r,c,d){(d||r!=o.width||c!=o.height)&&er(r,c),zn(!1),Fn=!0,Vo=!0,Un()}function er(r,c){o.width=Kt=
J=r,o.height=mn=C=c,_e=Fe=0,kc(),xc();let d=o.bbox;ct=d.left=Rn(_e*ae,.5),vt=d.top=Rn(Fe*ae,.5),st=d.width=Rn(J*ae,.5),At=
d.height=Rn(C*ae,.5)}let wc=3;function bc(){let r=!1,c=0;for(;!r;){c++;let d=Oc(c),m=Nc(c);r=c==wc||d&&m,r||(er(o.width,
o.height),Vo=!0)}}function Sc({width:r,height:c}){Cl(r,c)}o.setSize=Sc;function kc(){let r=!1,c=!1,d=!1,m=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:x}=_,E=b%2,A=_.label!=null?_.labelSize:0,P=x+A;P>0&&(E?(J-=P,b==3?(_e+=P,m=!0):d=!0):
(C-=P,b==0?(Fe+=P,r=!0):c=!0))}}),vn[0]=r,vn[1]=d,vn[2]=c,vn[3]=m,J-=on[1]+on[3],_e+=on[3],C-=on[2]+on[0],Fe+=on[0]}function xc(){
let r=_e+J,c=Fe+C,d=_e,m=Fe;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return c+=b,c-b;case 3:return d-=b,d+
b;case 0:return m-=b,m+b}}F.forEach((v,b)=>{if(v.show&&v._show){let x=v.side;v._pos=_(x,v._size),v.label!=null&&(v._lpos=
_(x,v.labelSize))}})}if(V.dataIdx==null){let r=V.hover,c=r.skip=new Set(r.skip??[]);c.add(void 0);let d=r.prox=ne(r.prox),
m=r.bias??=0;V.dataIdx=(_,v,b,x)=>{if(v==0)return b;let E=b,A=d(_,v,b,x)??me,P=A>=0&&A<me,N=R.ori==0?J:C,K=V.left,ie=t[0],
se=t[v];if(c.has(se[b])){E=null;let te=null,B=null,I;if(m==0||m==-1)for(I=b;te==null&&I-- >0;)c.has(se[I])||(te=I);if(m==
0||m==1)for(I=b;B==null&&I++<se.length;)c.has(se[I])||(B=I);if(te!=null||B!=null)if(P){let we=te==null?-1/0:$(ie[te],R,N,
0),Me=B==null?1/0:$(ie[B],R,N,0),Ge=K-we,pe=Me-K;Ge<=pe?Ge<=A&&(E=te):pe<=A&&(E=B)}else E=B==null?te:te==null?B:b-te<=B-
b?te:B}else P&&Ve(K-$(ie[b],R,N,0))>A&&(E=null);return E}}let yn=r=>{V.event=r};V.idxs=de,V._lock=!1;let Qe=V.points;Qe.
show=ne(Qe.show),Qe.size=ne(Qe.size),Qe.stroke=ne(Qe.stroke),Qe.width=ne(Qe.width),Qe.fill=ne(Qe.fill);let It=o.focus=Ne(
{},e.focus||{alpha:.3},V.focus),Hn=It.prox>=0,$n=Hn&&Qe.one,bt=[],Vn=[],In=[];function tr(r,c){let d=Qe.show(o,c);if(d instanceof
HTMLElement)return ht(d,ff),ht(d,r.class),qt(d,-10,-10,J,C),k.insertBefore(d,bt[c]),d}function nr(r,c){if(l==1||c>0){let d=l==
1&&T[r.scale].time,m=r.value;r.value=d?ji(m)?ea(oe,Xi(m,W)):m||le:m||Ed,r.label=r.label||(d?gd:_d)}if($n||c>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||Vd||Af,r.fillTo=ne(r.fillTo||Ld),r.pxAlign=+re(r.pxAlign,M),r.pxRound=ca(r.pxAlign),
r.stroke=ne(r.stroke||null),r.fill=ne(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let d=Rd(ot(1,r.width),1),m=r.
points=Ne({},{size:d,width:ot(1,d*.2),stroke:r.stroke,space:d*2,paths:Id,_stroke:null,_fill:null},r.points);m.show=ne(m.
show),m.filter=ne(m.filter),m.fill=ne(m.fill),m.stroke=ne(m.stroke),m.paths=ne(m.paths),m.pxAlign=r.pxAlign}if(De){let d=$o(
r,c);Te.splice(c,0,d[0]),$t.splice(c,0,d[1]),ee.values.push(null)}if(Ze){de.splice(c,0,null);let d=null;$n?c==0&&(d=tr(r,
c)):c>0&&(d=tr(r,c)),bt.splice(c,0,d),Vn.splice(c,0,0),In.splice(c,0,0)}Be("addSeries",c)}function Ec(r,c){c=c??S.length,
r=l==1?$s(r,c,na,ia):$s(r,c,{},ra),S.splice(c,0,r),nr(S[c],c)}o.addSeries=Ec;function Rc(r){if(S.splice(r,1),De){ee.values.
splice(r,1),$t.splice(r,1);let c=Te.splice(r,1)[0];Nn(null,c.firstChild),c.remove()}Ze&&(de.splice(r,1),bt.splice(r,1)[0].
remove(),Vn.splice(r,1),In.splice(r,1)),Be("delSeries",r)}o.delSeries=Rc;let vn=[!1,!1,!1,!1];function Tc(r,c){if(r._show=
r.show,r.show){let d=r.side%2,m=T[r.scale];m==null&&(r.scale=d?S[1].scale:L,m=T[r.scale]);let _=m.time;r.size=ne(r.size),
r.space=ne(r.space),r.rotate=ne(r.rotate),fn(r.incrs)&&r.incrs.forEach(b=>{!dn.has(b)&&dn.set(b,Sa(b))}),r.incrs=ne(r.incrs||
(m.distr==2?Qf:_?D==1?Xf:nd:Tn)),r.splits=ne(r.splits||(_&&m.distr==1?lt:m.distr==3?Ns:m.distr==4?wd:vd)),r.stroke=ne(r.
stroke),r.grid.stroke=ne(r.grid.stroke),r.ticks.stroke=ne(r.ticks.stroke),r.border.stroke=ne(r.border.stroke);let v=r.values;
r.values=fn(v)&&!fn(v[0])?ne(v):_?fn(v)?Zi(oe,Qi(v,W)):ji(v)?sd(oe,v):v||xe:v||yd,r.filter=ne(r.filter||(m.distr>=3&&m.log==
10?kd:m.distr==3&&m.log==2?xd:wa)),r.font=pa(r.font),r.labelFont=pa(r.labelFont),r._size=r.size(o,null,c,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(vn[c]=!0,r._el=Rt(rf,p))}}function go(r,c,d,m){let[_,v,b,x]=d,E=c%
2,A=0;return E==0&&(x||v)&&(A=c==0&&!_||c==2&&!b?$e(ta.size/3):0),E==1&&(_||b)&&(A=c==1&&!v||c==3&&!x?$e(la.size/2):0),A}
let or=o.padding=(e.padding||[go,go,go,go]).map(r=>ne(re(r,go))),on=o._padding=or.map((r,c)=>r(o,c,vn,0)),Ke,Ie=null,We=null,
Wo=l==1?S[0].idxs:null,Lt=null,yo=!1;function lr(r,c){if(t=r??[],o.data=o._data=t,l==2){Ke=0;for(let d=1;d<S.length;d++)
Ke+=t[d][0].length}else{t.length==0&&(o.data=o._data=t=[[]]),Lt=t[0],Ke=Lt.length;let d=t;if(Z==2){d=t.slice();let m=d[0]=
Array(Ke);for(let _=0;_<Ke;_++)m[_]=_}o._data=t=d}if(zn(!0),Be("setData"),Z==2&&(Fn=!0),c!==!1){let d=R;d.auto(o,yo)?Ol():
sn(L,d.min,d.max),gn=gn||V.left>=0,wt=!0,Un()}}o.setData=lr;function Ol(){yo=!0;let r,c;l==1&&(Ke>0?(Ie=Wo[0]=0,We=Wo[1]=
Ke-1,r=t[0][Ie],c=t[0][We],Z==2?(r=Ie,c=We):r==c&&(Z==3?[r,c]=kl(r,r,R.log,!1):Z==4?[r,c]=zs(r,r,R.log,!1):R.time?c=r+$e(
86400/D):[r,c]=wl(r,c,Us,!0))):(Ie=Wo[0]=r=null,We=Wo[1]=c=null)),sn(L,r,c)}let zo,Wn,Nl,Dl,Fl,Hl,$l,Vl,Il,rt;function sr(r,c,d,m,_,v){
r??=Li,d??=Gs,m??="butt",_??=Li,v??="round",r!=zo&&(g.strokeStyle=zo=r),_!=Wn&&(g.fillStyle=Wn=_),c!=Nl&&(g.lineWidth=Nl=
c),v!=Fl&&(g.lineJoin=Fl=v),m!=Hl&&(g.lineCap=Hl=m),d!=Dl&&g.setLineDash(Dl=d)}function rr(r,c,d,m){c!=Wn&&(g.fillStyle=
Wn=c),r!=$l&&(g.font=$l=r),d!=Vl&&(g.textAlign=Vl=d),m!=Il&&(g.textBaseline=Il=m)}function Wl(r,c,d,m,_=0){if(m.length>0&&
r.auto(o,yo)&&(c==null||c.min==null)){let v=re(Ie,0),b=re(We,m.length-1),x=d.min==null?kf(m,v,b,_,r.distr==3):[d.min,d.max];
r.min=Ht(r.min,d.min=x[0]),r.max=ot(r.max,d.max=x[1])}}let ir={min:null,max:null};function Mc(){for(let m in T){let _=T[m];
U[m]==null&&(_.min==null||U[L]!=null&&_.auto(o,yo))&&(U[m]=ir)}for(let m in T){let _=T[m];U[m]==null&&_.from!=null&&U[_.
from]!=null&&(U[m]=ir)}U[L]!=null&&zn(!0);let r={};for(let m in U){let _=U[m];if(_!=null){let v=r[m]=uo(T[m],Cf);if(_.min!=
null)Ne(v,_);else if(m!=L||l==2)if(Ke==0&&v.from==null){let b=v.range(o,null,null,m);v.min=b[0],v.max=b[1]}else v.min=me,
v.max=-me}}if(Ke>0){S.forEach((m,_)=>{if(l==1){let v=m.scale,b=U[v];if(b==null)return;let x=r[v];if(_==0){let E=x.range(
o,x.min,x.max,v);x.min=E[0],x.max=E[1],Ie=Ft(x.min,t[0]),We=Ft(x.max,t[0]),We-Ie>1&&(t[0][Ie]<x.min&&Ie++,t[0][We]>x.max&&
We--),m.min=Lt[Ie],m.max=Lt[We]}else m.show&&m.auto&&Wl(x,b,m,t[_],m.sorted);m.idxs[0]=Ie,m.idxs[1]=We}else if(_>0&&m.show&&
m.auto){let[v,b]=m.facets,x=v.scale,E=b.scale,[A,P]=t[_],N=r[x],K=r[E];N!=null&&Wl(N,U[x],v,A,v.sorted),K!=null&&Wl(K,U[E],
b,P,b.sorted),m.min=b.min,m.max=b.max}});for(let m in r){let _=r[m],v=U[m];if(_.from==null&&(v==null||v.min==null)){let b=_.
range(o,_.min==me?null:_.min,_.max==-me?null:_.max,m);_.min=b[0],_.max=b[1]}}}for(let m in r){let _=r[m];if(_.from!=null){
let v=r[_.from];if(v.min==null)_.min=_.max=null;else{let b=_.range(o,v.min,v.max,m);_.min=b[0],_.max=b[1]}}}let c={},d=!1;
for(let m in r){let _=r[m],v=T[m];if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Zt(v.
min):b==4?Es(v.min,v.asinh):b==100?v.fwd(v.min):v.min,v._max=b==3?Zt(v.max):b==4?Es(v.max,v.asinh):b==100?v.fwd(v.max):v.
max,c[m]=d=!0}}if(d){S.forEach((m,_)=>{l==2?_>0&&c.y&&(m._paths=null):c[m.scale]&&(m._paths=null)});for(let m in c)Fn=!0,
Be("setScale",m);Ze&&V.left>=0&&(gn=wt=!0)}for(let m in U)U[m]=null}function Ac(r){let c=Os(Ie-1,0,Ke-1),d=Os(We+1,0,Ke-
1);for(;r[c]==null&&c>0;)c--;for(;r[d]==null&&d<Ke-1;)d++;return[c,d]}function Lc(){if(Ke>0){let r=S.some(c=>c._focus)&&
rt!=It.alpha;r&&(g.globalAlpha=rt=It.alpha),S.forEach((c,d)=>{if(d>0&&c.show&&(ar(d,!1),ar(d,!0),c._paths==null)){let m=rt;
rt!=c.alpha&&(g.globalAlpha=rt=c.alpha);let _=l==2?[0,t[d][0].length-1]:Ac(t[d]);c._paths=c.paths(o,d,_[0],_[1]),rt!=m&&
(g.globalAlpha=rt=m)}}),S.forEach((c,d)=>{if(d>0&&c.show){let m=rt;rt!=c.alpha&&(g.globalAlpha=rt=c.alpha),c._paths!=null&&
cr(d,!1);{let _=c._paths!=null?c._paths.gaps:null,v=c.points.show(o,d,Ie,We,_),b=c.points.filter(o,d,v,_);(v||b)&&(c.points.
_paths=c.points.paths(o,d,Ie,We,b),cr(d,!0))}rt!=m&&(g.globalAlpha=rt=m),Be("drawSeries",d)}}),r&&(g.globalAlpha=rt=1)}}
function ar(r,c){let d=c?S[r].points:S[r];d._stroke=d.stroke(o,r),d._fill=d.fill(o,r)}function cr(r,c){let d=c?S[r].points:
S[r],{stroke:m,fill:_,clip:v,flags:b,_stroke:x=d._stroke,_fill:E=d._fill,_width:A=d.width}=d._paths;A=he(A*ae,3);let P=null,
N=A%2/2;c&&E==null&&(E=A>0?"#fff":x);let K=d.pxAlign==1&&N>0;if(K&&g.translate(N,N),!c){let ie=ct-A/2,se=vt-A/2,te=st+A,
B=At+A;P=new Path2D,P.rect(ie,se,te,B)}c?zl(x,A,d.dash,d.cap,E,m,_,b,v):Pc(r,x,A,d.dash,d.cap,E,m,_,b,P,v),K&&g.translate(
-N,-N)}function Pc(r,c,d,m,_,v,b,x,E,A,P){let N=!1;E!=0&&G.forEach((K,ie)=>{if(K.series[0]==r){let se=S[K.series[1]],te=t[K.
series[1]],B=(se._paths||Oo).band;fn(B)&&(B=K.dir==1?B[0]:B[1]);let I,we=null;se.show&&B&&Ef(te,Ie,We)?(we=K.fill(o,ie)||
v,I=se._paths.clip):B=null,zl(c,d,m,_,we,b,x,E,A,P,I,B),N=!0}}),N||zl(c,d,m,_,v,b,x,E,A,P)}let ur=fo|Fs;function zl(r,c,d,m,_,v,b,x,E,A,P,N){
sr(r,c,d,m,_),(E||A||N)&&(g.save(),E&&g.clip(E),A&&g.clip(A)),N?(x&ur)==ur?(g.clip(N),P&&g.clip(P),Bo(_,b),Uo(r,v,c)):x&
Fs?(Bo(_,b),g.clip(N),Uo(r,v,c)):x&fo&&(g.save(),g.clip(N),P&&g.clip(P),Bo(_,b),g.restore(),Uo(r,v,c)):(Bo(_,b),Uo(r,v,c)),
(E||A||N)&&g.restore()}function Uo(r,c,d){d>0&&(c instanceof Map?c.forEach((m,_)=>{g.strokeStyle=zo=_,g.stroke(m)}):c!=null&&
r&&g.stroke(c))}function Bo(r,c){c instanceof Map?c.forEach((d,m)=>{g.fillStyle=Wn=m,g.fill(d)}):c!=null&&r&&g.fill(c)}function Cc(r,c,d,m){
let _=F[r],v;if(m<=0)v=[0,0];else{let b=_._space=_.space(o,r,c,d,m),x=_._incrs=_.incrs(o,r,c,d,m,b);v=qd(c,d,x,m,b)}return _.
_found=v}function Ul(r,c,d,m,_,v,b,x,E,A){let P=b%2/2;M==1&&g.translate(P,P),sr(x,b,E,A,x),g.beginPath();let N,K,ie,se,te=_+
(m==0||m==3?-v:v);d==0?(K=_,se=te):(N=_,ie=te);for(let B=0;B<r.length;B++)c[B]!=null&&(d==0?N=ie=r[B]:K=se=r[B],g.moveTo(
N,K),g.lineTo(ie,se));g.stroke(),M==1&&g.translate(-P,-P)}function Oc(r){let c=!0;return F.forEach((d,m)=>{if(!d.show)return;
let _=T[d.scale];if(_.min==null){d._show&&(c=!1,d._show=!1,zn(!1));return}else d._show||(c=!1,d._show=!0,zn(!1));let v=d.
side,b=v%2,{min:x,max:E}=_,[A,P]=Cc(m,x,E,b==0?J:C);if(P==0)return;let N=_.distr==2,K=d._splits=d.splits(o,m,x,E,A,P,N),
ie=_.distr==2?K.map(I=>Lt[I]):K,se=_.distr==2?Lt[K[1]]-Lt[K[0]]:A,te=d._values=d.values(o,d.filter(o,ie,m,P,se),m,P,se);
d._rotate=v==2?d.rotate(o,te,m,P):0;let B=d._size;d._size=Tt(d.size(o,te,m,r)),B!=null&&d._size!=B&&(c=!1)}),c}function Nc(r){
let c=!0;return or.forEach((d,m)=>{let _=d(o,m,vn,r);_!=on[m]&&(c=!1),on[m]=_}),c}function Dc(){for(let r=0;r<F.length;r++){
let c=F[r];if(!c.show||!c._show)continue;let d=c.side,m=d%2,_,v,b=c.stroke(o,r),x=d==0||d==3?-1:1,[E,A]=c._found;if(c.label!=
null){let tt=c.labelGap*x,dt=$e((c._lpos+tt)*ae);rr(c.labelFont[0],b,"center",d==2?"top":Ai),g.save(),m==1?(_=v=0,g.translate(
dt,$e(vt+At/2)),g.rotate((d==3?-yl:yl)/2)):(_=$e(ct+st/2),v=dt);let Sn=ya(c.label)?c.label(o,r,E,A):c.label;g.fillText(Sn,
_,v),g.restore()}if(A==0)continue;let P=T[c.scale],N=m==0?st:At,K=m==0?ct:vt,ie=c._splits,se=P.distr==2?ie.map(tt=>Lt[tt]):
ie,te=P.distr==2?Lt[ie[1]]-Lt[ie[0]]:E,B=c.ticks,I=c.border,we=B.show?B.size:0,Me=$e(we*ae),Ge=$e((c.alignTo==2?c._size-
we-c.gap:c.gap)*ae),pe=c._rotate*-yl/180,Ae=O(c._pos*ae),ut=(Me+Ge)*x,et=Ae+ut;v=m==0?et:0,_=m==1?et:0;let St=c.font[0],
Pt=c.align==1?so:c.align==2?Ss:pe>0?so:pe<0?Ss:m==0?"center":d==3?Ss:so,Ut=pe||m==1?"middle":d==2?"top":Ai;rr(St,b,Pt,Ut);
let ft=c.font[1]*c.lineGap,kt=ie.map(tt=>O(u(tt,P,N,K))),Ct=c._values;for(let tt=0;tt<Ct.length;tt++){let dt=Ct[tt];if(dt!=
null){m==0?_=kt[tt]:v=kt[tt],dt=""+dt;let Sn=dt.indexOf(\`
\`)==-1?[dt]:dt.split(/\\n/gm);for(let nt=0;nt<Sn.length;nt++){let Ar=Sn[nt];pe?(g.save(),g.translate(_,v+nt*ft),g.rotate(
pe),g.fillText(Ar,0,0),g.restore()):g.fillText(Ar,_,v+nt*ft)}}}B.show&&Ul(kt,B.filter(o,se,r,A,te),m,d,Ae,Me,he(B.width*
ae,3),B.stroke(o,r),B.dash,B.cap);let Bt=c.grid;Bt.show&&Ul(kt,Bt.filter(o,se,r,A,te),m,m==0?2:1,m==0?vt:ct,m==0?At:st,he(
Bt.width*ae,3),Bt.stroke(o,r),Bt.dash,Bt.cap),I.show&&Ul([Ae],[1],m==0?1:0,m==0?1:2,m==1?vt:ct,m==1?At:st,he(I.width*ae,
3),I.stroke(o,r),I.dash,I.cap)}Be("drawAxes")}function zn(r){S.forEach((c,d)=>{d>0&&(c._paths=null,r&&(l==1?(c.min=null,
c.max=null):c.facets.forEach(m=>{m.min=null,m.max=null})))})}let Go=!1,Bl=!1,vo=[];function Fc(){Bl=!1;for(let r=0;r<vo.
length;r++)Be(...vo[r]);vo.length=0}function Un(){Go||(Vf(fr),Go=!0)}function Hc(r,c=!1){Go=!0,Bl=c,r(o),fr(),c&&vo.length>
0&&queueMicrotask(Fc)}o.batch=Hc;function fr(){if(Pl&&(Mc(),Pl=!1),Fn&&(bc(),Fn=!1),Vo){if(ke(w,so,_e),ke(w,"top",Fe),ke(
w,Ao,J),ke(w,Lo,C),ke(k,so,_e),ke(k,"top",Fe),ke(k,Ao,J),ke(k,Lo,C),ke(p,Ao,Kt),ke(p,Lo,mn),y.width=$e(Kt*ae),y.height=$e(
mn*ae),F.forEach(({_el:r,_show:c,_size:d,_pos:m,side:_})=>{if(r!=null)if(c){let v=_===3||_===0?d:0,b=_%2==1;ke(r,b?"left":
"top",m-v),ke(r,b?"width":"height",d),ke(r,b?"top":"left",b?Fe:_e),ke(r,b?"height":"width",b?C:J),Ps(r,Mn)}else ht(r,Mn)}),
zo=Wn=Nl=Fl=Hl=$l=Vl=Il=Dl=null,rt=1,So(!0),_e!=Dn||Fe!=hn||J!=Vt||C!=_n){zn(!1);let r=J/Vt,c=C/_n;if(Ze&&!gn&&V.left>=0){
V.left*=r,V.top*=c,Bn&&qt(Bn,$e(V.left),0,J,C),Gn&&qt(Gn,0,$e(V.top),J,C);for(let d=0;d<bt.length;d++){let m=bt[d];m!=null&&
(Vn[d]*=r,In[d]*=c,qt(m,Tt(Vn[d]),Tt(In[d]),J,C))}}if(ve.show&&!Io&&ve.left>=0&&ve.width>0){ve.left*=r,ve.width*=r,ve.top*=
c,ve.height*=c;for(let d in Jl)ke(Kn,d,ve[d])}Dn=_e,hn=Fe,Vt=J,_n=C}Be("setSize"),Vo=!1}Kt>0&&mn>0&&(g.clearRect(0,0,y.width,
y.height),Be("drawClear"),q.forEach(r=>r()),Be("draw")),ve.show&&Io&&(qo(ve),Io=!1),Ze&&gn&&(bn(null,!0,!1),gn=!1),ee.show&&
ee.live&&wt&&(Kl(),wt=!1),h||(h=!0,o.status=1,Be("ready")),yo=!1,Go=!1}o.redraw=(r,c)=>{Fn=c||!1,r!==!1?sn(L,R.min,R.max):
Un()};function Gl(r,c){let d=T[r];if(d.from==null){if(Ke==0){let m=d.range(o,c.min,c.max,r);c.min=m[0],c.max=m[1]}if(c.min>
c.max){let m=c.min;c.min=c.max,c.max=m}if(Ke>1&&c.min!=null&&c.max!=null&&c.max-c.min<1e-16)return;r==L&&d.distr==2&&Ke>
0&&(c.min=Ft(c.min,t[0]),c.max=Ft(c.max,t[0]),c.min==c.max&&c.max++),U[r]=c,Pl=!0,Un()}}o.setScale=Gl;let ql,jl,Bn,Gn,dr,
pr,qn,jn,mr,hr,ye,Re,ln=!1,Ye=V.drag,ze=Ye.x,Ue=Ye.y;Ze&&(V.x&&(ql=Rt(cf,k)),V.y&&(jl=Rt(uf,k)),R.ori==0?(Bn=ql,Gn=jl):(Bn=
jl,Gn=ql),ye=V.left,Re=V.top);let ve=o.select=Ne({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Kn=ve.show?Rt(
af,ve.over?k:w):null;function qo(r,c){if(ve.show){for(let d in r)ve[d]=r[d],d in Jl&&ke(Kn,d,r[d]);c!==!1&&Be("setSelect")}}
o.setSelect=qo;function $c(r){if(S[r].show)De&&Ps(Te[r],Mn);else if(De&&ht(Te[r],Mn),Ze){let d=$n?bt[0]:bt[r];d!=null&&qt(
d,-10,-10,J,C)}}function sn(r,c,d){Gl(r,{min:c,max:d})}function Wt(r,c,d,m){c.focus!=null&&Uc(r),c.show!=null&&S.forEach(
(_,v)=>{v>0&&(r==v||r==null)&&(_.show=c.show,$c(v),l==2?(sn(_.facets[0].scale,null,null),sn(_.facets[1].scale,null,null)):
sn(_.scale,null,null),Un())}),d!==!1&&Be("setSeries",r,c),m&&ko("setSeries",o,r,c)}o.setSeries=Wt;function Vc(r,c){Ne(G[r],
c)}function Ic(r,c){r.fill=ne(r.fill||null),r.dir=re(r.dir,-1),c=c??G.length,G.splice(c,0,r)}function Wc(r){r==null?G.length=
0:G.splice(r,1)}o.addBand=Ic,o.setBand=Vc,o.delBand=Wc;function zc(r,c){S[r].alpha=c,Ze&&bt[r]!=null&&(bt[r].style.opacity=
c),De&&Te[r]&&(Te[r].style.opacity=c)}let Yt,rn,wn,Yn={focus:!0};function Uc(r){if(r!=wn){let c=r==null,d=It.alpha!=1;S.
forEach((m,_)=>{if(l==1||_>0){let v=c||_==0||_==r;m._focus=c?null:v,d&&zc(_,v?1:It.alpha)}}),wn=r,d&&Un()}}De&&Hn&&Xe(Oi,
ce,r=>{V._lock||(yn(r),wn!=null&&Wt(null,Yn,!0,Ce.setSeries))});function zt(r,c,d){let m=T[c];d&&(r=r/ae-(m.ori==1?Fe:_e));
let _=J;m.ori==1&&(_=C,r=_-r),m.dir==-1&&(r=_-r);let v=m._min,b=m._max,x=r/_,E=v+(b-v)*x,A=m.distr;return A==3?ao(10,E):
A==4?Tf(E,m.asinh):A==100?m.bwd(E):E}function Bc(r,c){let d=zt(r,L,c);return Ft(d,t[0],Ie,We)}o.valToIdx=r=>Ft(r,t[0]),o.
posToIdx=Bc,o.posToVal=zt,o.valToPos=(r,c,d)=>T[c].ori==0?i(r,T[c],d?st:J,d?ct:0):a(r,T[c],d?At:C,d?vt:0),o.setCursor=(r,c,d)=>{
ye=r.left,Re=r.top,bn(null,c,d)};function _r(r,c){ke(Kn,so,ve.left=r),ke(Kn,Ao,ve.width=c)}function gr(r,c){ke(Kn,"top",
ve.top=r),ke(Kn,Lo,ve.height=c)}let wo=R.ori==0?_r:gr,bo=R.ori==1?_r:gr;function Gc(){if(De&&ee.live)for(let r=l==2?1:0;r<
S.length;r++){if(r==0&&yt)continue;let c=ee.values[r],d=0;for(let m in c)$t[r][d++].firstChild.nodeValue=c[m]}}function Kl(r,c){
if(r!=null&&(r.idxs?r.idxs.forEach((d,m)=>{de[m]=d}):Pf(r.idx)||de.fill(r.idx),ee.idx=de[0]),De&&ee.live){for(let d=0;d<
S.length;d++)(d>0||l==1&&!yt)&&qc(d,de[d]);Gc()}wt=!1,c!==!1&&Be("setLegend")}o.setLegend=Kl;function qc(r,c){let d=S[r],
m=r==0&&Z==2?Lt:t[r],_;yt?_=d.values(o,r,c)??nn:(_=d.value(o,c==null?null:m[c],r,c),_=_==null?nn:{_}),ee.values[r]=_}function bn(r,c,d){
mr=ye,hr=Re,[ye,Re]=V.move(o,ye,Re),V.left=ye,V.top=Re,Ze&&(Bn&&qt(Bn,$e(ye),0,J,C),Gn&&qt(Gn,0,$e(Re),J,C));let m,_=Ie>
We;Yt=me,rn=null;let v=R.ori==0?J:C,b=R.ori==1?J:C;if(ye<0||Ke==0||_){m=V.idx=null;for(let x=0;x<S.length;x++){let E=bt[x];
E!=null&&qt(E,-10,-10,J,C)}Hn&&Wt(null,Yn,!0,r==null&&Ce.setSeries),ee.live&&(de.fill(m),wt=!0)}else{let x,E,A;l==1&&(x=
R.ori==0?ye:Re,E=zt(x,L),m=V.idx=Ft(E,t[0],Ie,We),A=$(t[0][m],R,v,0));let P=-10,N=-10,K=0,ie=0,se=!0,te="",B="";for(let I=l==
2?1:0;I<S.length;I++){let we=S[I],Me=de[I],Ge=Me==null?null:l==1?t[I][Me]:t[I][1][Me],pe=V.dataIdx(o,I,m,E),Ae=pe==null?
null:l==1?t[I][pe]:t[I][1][pe];if(wt=wt||Ae!=Ge||pe!=Me,de[I]=pe,I>0&&we.show){let ut=pe==null?-10:pe==m?A:$(l==1?t[0][pe]:
t[I][0][pe],R,v,0),et=Ae==null?-10:j(Ae,l==1?T[we.scale]:T[we.facets[1].scale],b,0);if(Hn&&Ae!=null){let St=R.ori==1?ye:
Re,Pt=Ve(It.dist(o,I,pe,et,St));if(Pt<Yt){let Ut=It.bias;if(Ut!=0){let ft=zt(St,we.scale),kt=Ae>=0?1:-1,Ct=ft>=0?1:-1;Ct==
kt&&(Ct==1?Ut==1?Ae>=ft:Ae<=ft:Ut==1?Ae<=ft:Ae>=ft)&&(Yt=Pt,rn=I)}else Yt=Pt,rn=I}}if(wt||$n){let St,Pt;R.ori==0?(St=ut,
Pt=et):(St=et,Pt=ut);let Ut,ft,kt,Ct,Bt,tt,dt=!0,Sn=Qe.bbox;if(Sn!=null){dt=!1;let nt=Sn(o,I);kt=nt.left,Ct=nt.top,Ut=nt.
width,ft=nt.height}else kt=St,Ct=Pt,Ut=ft=Qe.size(o,I);if(tt=Qe.fill(o,I),Bt=Qe.stroke(o,I),$n)I==rn&&Yt<=It.prox&&(P=kt,
N=Ct,K=Ut,ie=ft,se=dt,te=tt,B=Bt);else{let nt=bt[I];nt!=null&&(Vn[I]=kt,In[I]=Ct,Ii(nt,Ut,ft,dt),$i(nt,tt,Bt),qt(nt,Tt(kt),
Tt(Ct),J,C))}}}}if($n){let I=It.prox,we=wn==null?Yt<=I:Yt>I||rn!=wn;if(wt||we){let Me=bt[0];Me!=null&&(Vn[0]=P,In[0]=N,Ii(
Me,K,ie,se),$i(Me,te,B),qt(Me,Tt(P),Tt(N),J,C))}}}if(ve.show&&ln)if(r!=null){let[x,E]=Ce.scales,[A,P]=Ce.match,[N,K]=r.cursor.
sync.scales,ie=r.cursor.drag;if(ze=ie._x,Ue=ie._y,ze||Ue){let{left:se,top:te,width:B,height:I}=r.select,we=r.scales[N].ori,
Me=r.posToVal,Ge,pe,Ae,ut,et,St=x!=null&&A(x,N),Pt=E!=null&&P(E,K);St&&ze?(we==0?(Ge=se,pe=B):(Ge=te,pe=I),Ae=T[x],ut=$(
Me(Ge,N),Ae,v,0),et=$(Me(Ge+pe,N),Ae,v,0),wo(Ht(ut,et),Ve(et-ut))):wo(0,v),Pt&&Ue?(we==1?(Ge=se,pe=B):(Ge=te,pe=I),Ae=T[E],
ut=j(Me(Ge,K),Ae,b,0),et=j(Me(Ge+pe,K),Ae,b,0),bo(Ht(ut,et),Ve(et-ut))):bo(0,b)}else Ql()}else{let x=Ve(mr-dr),E=Ve(hr-pr);
if(R.ori==1){let K=x;x=E,E=K}ze=Ye.x&&x>=Ye.dist,Ue=Ye.y&&E>=Ye.dist;let A=Ye.uni;A!=null?ze&&Ue&&(ze=x>=A,Ue=E>=A,!ze&&
!Ue&&(E>x?Ue=!0:ze=!0)):Ye.x&&Ye.y&&(ze||Ue)&&(ze=Ue=!0);let P,N;ze&&(R.ori==0?(P=qn,N=ye):(P=jn,N=Re),wo(Ht(P,N),Ve(N-P)),
Ue||bo(0,b)),Ue&&(R.ori==1?(P=qn,N=ye):(P=jn,N=Re),bo(Ht(P,N),Ve(N-P)),ze||wo(0,v)),!ze&&!Ue&&(wo(0,0),bo(0,0))}if(Ye._x=
ze,Ye._y=Ue,r==null){if(d){if(Mr!=null){let[x,E]=Ce.scales;Ce.values[0]=x!=null?zt(R.ori==0?ye:Re,x):null,Ce.values[1]=E!=
null?zt(R.ori==1?ye:Re,E):null}ko(ks,o,ye,Re,J,C,m)}if(Hn){let x=d&&Ce.setSeries,E=It.prox;wn==null?Yt<=E&&Wt(rn,Yn,!0,x):
Yt>E?Wt(null,Yn,!0,x):rn!=wn&&Wt(rn,Yn,!0,x)}}wt&&(ee.idx=m,Kl()),c!==!1&&Be("setCursor")}let an=null;Object.defineProperty(
o,"rect",{get(){return an==null&&So(!1),an}});function So(r=!1){r?an=null:(an=k.getBoundingClientRect(),Be("syncRect",an))}
function yr(r,c,d,m,_,v,b){V._lock||ln&&r!=null&&r.movementX==0&&r.movementY==0||(Yl(r,c,d,m,_,v,b,!1,r!=null),r!=null?bn(
null,!0,!0):bn(c,!0,!1))}function Yl(r,c,d,m,_,v,b,x,E){if(an==null&&So(!1),yn(r),r!=null)d=r.clientX-an.left,m=r.clientY-
an.top;else{if(d<0||m<0){ye=-10,Re=-10;return}let[A,P]=Ce.scales,N=c.cursor.sync,[K,ie]=N.values,[se,te]=N.scales,[B,I]=Ce.
match,we=c.axes[0].side%2==1,Me=R.ori==0?J:C,Ge=R.ori==1?J:C,pe=we?v:_,Ae=we?_:v,ut=we?m:d,et=we?d:m;if(se!=null?d=B(A,se)?
u(K,T[A],Me,0):-10:d=Me*(ut/pe),te!=null?m=I(P,te)?u(ie,T[P],Ge,0):-10:m=Ge*(et/Ae),R.ori==1){let St=d;d=m,m=St}}E&&(c==
null||c.cursor.event.type==ks)&&((d<=1||d>=J-1)&&(d=Rn(d,J)),(m<=1||m>=C-1)&&(m=Rn(m,C))),x?(dr=d,pr=m,[qn,jn]=V.move(o,
d,m)):(ye=d,Re=m)}let Jl={width:0,height:0,left:0,top:0};function Ql(){qo(Jl,!1)}let vr,wr,br,Sr;function kr(r,c,d,m,_,v,b){
ln=!0,ze=Ue=Ye._x=Ye._y=!1,Yl(r,c,d,m,_,v,b,!0,!1),r!=null&&(Xe(xs,As,xr,!1),ko(Pi,o,qn,jn,J,C,null));let{left:x,top:E,width:A,
height:P}=ve;vr=x,wr=E,br=A,Sr=P}function xr(r,c,d,m,_,v,b){ln=Ye._x=Ye._y=!1,Yl(r,c,d,m,_,v,b,!1,!0);let{left:x,top:E,width:A,
height:P}=ve,N=A>0||P>0,K=vr!=x||wr!=E||br!=A||Sr!=P;if(N&&K&&qo(ve),Ye.setScale&&N&&K){let ie=x,se=A,te=E,B=P;if(R.ori==
1&&(ie=E,se=P,te=x,B=A),ze&&sn(L,zt(ie,L),zt(ie+se,L)),Ue)for(let I in T){let we=T[I];I!=L&&we.from==null&&we.min!=me&&sn(
I,zt(te+B,I),zt(te,I))}Ql()}else V.lock&&(V._lock=!V._lock,bn(c,!0,r!=null));r!=null&&(Nn(xs,As),ko(xs,o,ye,Re,J,C,null))}
function jc(r,c,d,m,_,v,b){if(V._lock)return;yn(r);let x=ln;if(ln){let E=!0,A=!0,P=10,N,K;R.ori==0?(N=ze,K=Ue):(N=Ue,K=ze),
N&&K&&(E=ye<=P||ye>=J-P,A=Re<=P||Re>=C-P),N&&E&&(ye=ye<qn?0:J),K&&A&&(Re=Re<jn?0:C),bn(null,!0,!0),ln=!1}ye=-10,Re=-10,de.
fill(null),bn(null,!0,!0),x&&(ln=x)}function Er(r,c,d,m,_,v,b){V._lock||(yn(r),Ol(),Ql(),r!=null&&ko(Ni,o,ye,Re,J,C,null))}
function Rr(){F.forEach(jd),Cl(o.width,o.height,!0)}An(vl,io,Rr);let Jn={};Jn.mousedown=kr,Jn.mousemove=yr,Jn.mouseup=xr,
Jn.dblclick=Er,Jn.setSeries=(r,c,d,m)=>{let _=Ce.match[2];d=_(o,c,d),d!=-1&&Wt(d,m,!0,!1)},Ze&&(Xe(Pi,k,kr),Xe(ks,k,yr),
Xe(Ci,k,r=>{yn(r),So(!1)}),Xe(Oi,k,jc),Xe(Ni,k,Er),Hs.add(o),o.syncRect=So);let jo=o.hooks=e.hooks||{};function Be(r,c,d){
Bl?vo.push([r,c,d]):r in jo&&jo[r].forEach(m=>{m.call(null,o,c,d)})}(e.plugins||[]).forEach(r=>{for(let c in r.hooks)jo[c]=
(jo[c]||[]).concat(r.hooks[c])});let Tr=(r,c,d)=>d,Ce=Ne({key:null,setSeries:!1,filters:{pub:Gi,sub:Gi},scales:[L,S[1]?S[1].
scale:null],match:[qi,qi,Tr],values:[null,null]},V.sync);Ce.match.length==2&&Ce.match.push(Tr),V.sync=Ce;let Mr=Ce.key,Zl=za(
Mr);function ko(r,c,d,m,_,v,b){Ce.filters.pub(r,c,d,m,_,v,b)&&Zl.pub(r,c,d,m,_,v,b)}Zl.sub(o);function Kc(r,c,d,m,_,v,b){
Ce.filters.sub(r,c,d,m,_,v,b)&&Jn[r](null,c,d,m,_,v,b)}o.pub=Kc;function Yc(){Zl.unsub(o),Hs.delete(o),pn.clear(),Cs(vl,
io,Rr),f.remove(),ce?.remove(),Be("destroy")}o.destroy=Yc;function Xl(){Be("init",e,t),lr(t||e.data,!1),U[L]?Gl(L,U[L]):
Ol(),Io=ve.show&&(ve.width>0||ve.height>0),gn=wt=!0,Cl(e.width,e.height)}return S.forEach(nr),F.forEach(Tc),n?n instanceof
HTMLElement?(n.appendChild(f),Xl()):n(o,Xl):Xl(),o}Je.assign=Ne;Je.fmtNum=Bs;Je.rangeNum=wl;Je.rangeLog=kl;Je.rangeAsinh=
zs;Je.orient=Pn;Je.pxRatio=ae;Je.join=$f;Je.fmtDate=qs,Je.tzDate=Yf;Je.sync=za;{Je.addGap=Pd,Je.clipGaps=Rl;let e=Je.paths=
{points:Ka};e.linear=Ja,e.stepped=Nd,e.bars=Dd,e.spline=Hd}var Do={NodeJoined:{symbol:"+",color:"--ok"},NodeLeft:{symbol:"−",color:"--warning"},NodeDied:{symbol:"×",color:"--cr\\
itical"}},Kd=5e3,Yd=6,Jd=[],ec=()=>ge("happened",{kinds:Object.keys(Do).join()},Kd).data?.events??Jd,Fo=e=>getComputedStyle(
document.documentElement).getPropertyValue(e),tc=(e,t)=>{let{bbox:{height:n,left:o,top:l,width:i},ctx:a}=e;a.save(),a.setLineDash(
[3*devicePixelRatio]),Object.assign(a,{lineWidth:devicePixelRatio,textAlign:"center",textBaseline:"bottom"});for(let{atMs:u,
kind:h}of t){let f=Math.min(e.valToPos(u/1e3,"x",!0),o+i);f<o||(a.strokeStyle=a.fillStyle=Fo(Do[h].color),a.stroke(new Path2D(
\`M\${f} \${l}v\${n}\`)),a.fillText(Do[h].symbol,f,l))}a.restore()},nc=({fromMs:e,marks:t})=>s("p",{class:"hint marks",children:t.
filter(({atMs:n})=>n>=e).slice(0,Yd).toReversed().map(({atMs:n,kind:o,text:l})=>s("span",{children:[s("b",{style:{color:\`\\
var(\${Do[o].color})\`},children:Do[o].symbol})," ",xt(n)," ",l]},\`\${n} \${l}\`))});var lc=130,Qd=62,Zd=1,Xd="12px system-ui, sans-serif",ep=Array.from({length:50},(e,t)=>2**t),oc=e=>({font:Xd,stroke:()=>Fo(
"--faint"),grid:{stroke:()=>Fo("--grid"),width:1},ticks:{show:!1},values:(t,n)=>n.map(o=>e(o,n[1]-n[0]))}),tp=(e,t,n,o,l)=>({
width:n,height:lc,padding:[null,30,null,null],legend:{show:!1},cursor:{sync:{key:"time"},drag:{x:!1,y:!1},y:!1},scales:{
y:{range:(i,a,u)=>[0,Math.max(u??0,Zd)*1.1]}},axes:[{...oc((i,a)=>(a<60?xt:li)(i*1e3)),space:62,size:26},{...oc(t),space:35,
size:Qd,...t===Zn?{incrs:ep}:{}}],series:[{},...e.map(({color:i,label:a})=>({label:a,stroke:()=>Fo(i),width:1.5,points:{
show:!1}}))],hooks:{draw:[i=>tc(i,l.current)],setCursor:[({cursor:i})=>o(i.idx??null)]}}),np=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:lc}));n.observe(t);let o=matchMedia("(prefers-color-scheme: dark)"),l=()=>e.redraw();
return o.addEventListener("change",l),()=>{n.disconnect(),o.removeEventListener("change",l),e.destroy()}},op=e=>e.findLast(
t=>t!==null)??null,en=({everyMs:e,format:t,fromMs:n,lines:o,marks:l,title:i})=>{let a=Ot(l);a.current=l;let u=Ot(null),h=Ot(),
[f,y]=qe(null),g=ti(),p=xn(()=>[o[0].values.map((k,M)=>(n+M*e)/1e3),...o.map(({values:k})=>[...k])],[n,e,...o.map(({values:w})=>w)]);
return pt(()=>{let w=tp(o,t,u.current.clientWidth,y,a);return h.current=new Je(w,p,u.current),np(h.current,u.current)},[]),
pt(()=>h.current?.setData(p),[p,l]),s("figure",{class:"chart","aria-labelledby":g,children:[s("figcaption",{id:g,children:[
s("strong",{children:i}),o.map(({color:w,label:k,values:M})=>s("span",{class:\`legend \${w.slice(2)}\`,children:[k," ",s("b",
{children:t(f===null?op(M):M[f])})]},k)),f===null?null:s("time",{children:xt(n+f*e)})]}),s("div",{ref:u,"aria-hidden":"t\\
rue"})]})},Ho={width:100,height:20},sc=({values:e})=>{let t=e.slice(ml([e])),n=Math.max(.001,...t.map(l=>l??0)),o=t.flatMap(
(l,i)=>l===null?[]:[\`\${(i/Math.max(1,t.length-1)*Ho.width).toFixed(1)},\${(Ho.height-1-l/n*(Ho.height-2)).toFixed(1)}\`]);
return s("svg",{class:"spark",viewBox:\`0 0 \${Ho.width} \${Ho.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:s(
"polyline",{points:o.join(" ")})})};var lp=({overview:{everyMs:e,fromMs:t},series:n})=>{let o=ml(Object.values(n));return{times:{everyMs:e,fromMs:t+o*e},series:no(
n,l=>l.slice(o))}},Ll=e=>{let{series:t,times:n}=xn(()=>lp(e),[e.series]),o={...n,marks:ec()};return s("div",{class:"char\\
ts",children:[s(en,{...o,title:"Calls per second",format:Pe,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"\\
failed",values:t.errors,color:"--line-2"}]}),s(en,{...o,title:"Host latency",format:je,lines:[{label:"p50",values:t.p50,
color:"--line-1"},{label:"p99",values:t.p99,color:"--line-2"}]}),s(en,{...o,title:"Event loop",format:je,lines:[{label:"\\
blocked for",values:t.lag,color:"--line-1"}]}),s(en,{...o,title:"Processes",format:Pe,lines:[{label:"running",values:t.processes,
color:"--line-1"}]}),s(en,{...o,title:"Moves per second",format:Pe,lines:[{label:"processes",values:t.moves,color:"--lin\\
e-1"}]}),s(en,{...o,title:"Memory",format:Zn,lines:[{label:"used",values:t.memory,color:"--line-1"}]}),t.roomConnections.
every(l=>l===null)?null:s(H,{children:[s(en,{...o,title:"Room connections",format:Pe,lines:[{label:"open",values:t.roomConnections,
color:"--line-1"}]}),s(en,{...o,title:"Room events per second",format:Pe,lines:[{label:"stored",values:t.roomEvents,color:"\\
--line-1"}]})]}),s(nc,{...o}),s("p",{class:"hint",children:"Latency is measured on the node that hosts the process: mail\\
box, handler and commit, without the network to the caller."})]})};var sp=3e3,rp=async e=>{let t=(await(await Qt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:o,stays:l}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(o===0)return;let i=l.map(({detail:a,
name:u})=>\`\${u}: \${a}\`).join("; ");throw new Error(\`\${be(o,"process","processes")} could not be moved. \${i}\`)},ip=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):s("ul",{class:"list",children:[e.map(({name:o,sworm:l,waiting:i})=>s("li",{children:[s(Nt,{name:o,
sworm:l})," ",s("span",{children:[be(i,"message")," waiting"]})]},\`\${l}/\${o}\`)),n.map(({calls:o,mostly:l,ms:i,name:a="",
sworm:u})=>s("li",{children:[s(Nt,{name:a,sworm:u})," ",s("span",{children:[je(i)," per call, mostly ",To[l],"; ",be(o,"\\
call")]})]},\`\${u}/\${a}/slow\`))]})},rc=({id:e,minutes:t,overview:n})=>{let o=ge("nodes",{},sp),l=oo(n).find(({node:g})=>g.
node===e);if(l===void 0)return s("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:i,node:a,
status:u}=l,h=a.status!=="alive",f=o.data?.find(({node:g})=>g===e),y=f===void 0||"error"in f?void 0:f.webConnections;return s(
H,{children:[s("section",{"aria-labelledby":"node",children:[s("header",{children:[s("h2",{id:"node",children:e}),s(un,{
level:i,children:u}),s("span",{children:be(a.names,"process","processes")}),y===void 0?null:s("span",{children:be(y,"web\\
 connection")}),s(lo,{minutes:t})]}),a.isSilent&&!h?s("p",{class:"hint",children:"It does not respond"}):null,s(Ll,{overview:n,
series:a.series})]}),s("section",{"aria-labelledby":"slow-messages",children:[s("h2",{id:"slow-messages",children:"Messa\\
ges on this node"}),s(bs,{minutes:t,node:e})]}),s("section",{"aria-labelledby":"slow-processes",children:[s("h2",{id:"sl\\
ow-processes",children:"Busiest processes"}),s(He,{live:o,children:g=>{let p=g.find(({node:w})=>w===e);return p===void 0||
"error"in p?s("p",{class:"empty",children:p?.error??"The node sends no data"}):s(ip,{...p})}})]}),s("section",{"aria-lab\\
elledby":"maintenance",children:[s("h2",{id:"maintenance",children:"Maintenance"}),s("div",{class:"actions",children:[s(
Gt,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e} no new processes? T\\
hose that it has stay.\`,act:async()=>{await Qt(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:h}),s(Gt,{label:"\\
Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>rp(e),disabled:h})]})]})]})};var ap=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,render:({node:e})=>s(it,{...e})},{id:"status",label:"\\
Status",isText:!0,value:({status:e})=>e,render:({level:e,status:t})=>s(un,{level:e,children:t})},{id:"calls",label:"Call\\
s/s",value:({recent:e})=>e.calls,render:({node:e,recent:t})=>s(H,{children:[s(sc,{values:e.series.calls})," ",Pe(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,render:({recent:e})=>Pe(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,render:({recent:e})=>je(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,
render:({recent:e})=>je(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,render:({node:e})=>Pe(
e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,render:({recent:e})=>Zn(e.memory)}],cp=15e3,
up=()=>{let{data:e=[]}=ge("sworms",{},cp),t=e.reduce((n,{asleep:o=0})=>n+o,0);return t===0?null:s("p",{class:"hint",children:[
be(t,"process is","processes are")," asleep, and not counted below."," ",s("a",{href:X(["processes"]),children:"List the\\
 processes"})]})},ic=({minutes:e,overview:t})=>s(H,{children:[s("section",{"aria-labelledby":"cluster",children:[s("head\\
er",{children:[s("h2",{id:"cluster",children:"Cluster"}),s(lo,{minutes:e})]}),s(up,{}),s(Ll,{overview:t,series:t.cluster})]}),
s("section",{"aria-labelledby":"nodes",children:[s("header",{children:[s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"\\
hint",children:"Typical values of the last minute"})]}),s(to,{caption:"Nodes, with typical values of the last minute",columns:ap,
rows:oo(t),keyOf:({node:n})=>n.node,empty:"No nodes"})]})]});var fp=1e4,ac=({unreadable:e,value:t})=>s(H,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(dl,{text:fl(t)})]}),dp=({collection:e,collections:t,entries:n,hasMore:o})=>{let{path:l,query:i}=Se(),a=JSON.
stringify(n.at(-1)?.key);return s(H,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(u=>s("a",{href:X(l,{collection:u}),"aria-current":u===e?"true":void 0,children:u},u))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:u,...h})=>s("div",
{children:[s("dt",{children:u}),s("dd",{children:s(ac,{...h})})]},JSON.stringify(u)))}),s("p",{class:"pages",children:[s(
"span",{children:i.after===void 0?null:s("a",{href:X(l,{collection:e}),children:"First page"})}),o?s("a",{href:X(l,{collection:e,
after:a}),children:"Next page"}):null]})]})},cc=({hasViews:e,name:t,sworm:n})=>{let{after:o,collection:l}=Se().query,a=ge(
"contents",{sworm:n,name:t,collection:l,after:o},fp);return e&&a.data!==void 0&&"whyNot"in a.data?null:s(H,{children:[s(
"h3",{children:"Stored state"}),s(He,{live:a,children:u=>"whyNot"in u?s("p",{class:"hint sentence",children:u.whyNot}):s(
H,{children:[s(ac,{value:u.state,unreadable:u.unreadable}),u.collection===void 0?null:s(dp,{...u})]})})]})};var pp=({ageMs:e,message:t,name:n,sworm:o,why:l})=>s("li",{children:[s("strong",{children:t})," to ",s(Nt,{sworm:o,name:n}),
" ",s("span",{class:"hint",children:["in ",o,", for ",je(e)]}),s("div",{children:l})]}),uc=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),fc=({firstSenders:e,oldest:t,pending:n,senders:o})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:be(n,"pending send")}),s("ol",{class:"list",children:[t.
map((l,i)=>s(pp,{...l},i)),s(uc,{count:n-t.length})]})]}),o===0?null:s("div",{children:[s("h3",{children:[be(o,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:l,sworm:i},a)=>s("li",{children:[s(Nt,{sworm:i,name:l})," ",
s("span",{class:"hint",children:["in ",i]})]},a)),s(uc,{count:o-e.length})]})]})]});var mp=2e3,hp={down:"critical",waiting:"warning",moving:"warning"},tn=({children:e,label:t})=>s("div",{children:[s("dt",
{children:t}),s("dd",{children:e})]}),_p=(e,t=[])=>{let n=new Map;for(let{message:l}of t)n.set(l,(n.get(l)??0)+1);let o=[
...n].map(([l,i])=>i===1?l:\`\${i} × \${l}\`);return t.length<e&&o.push("…"),e===0?"empty":\`\${be(e,"message")}: \${o.join(
", ")}\`},gp=({report:e})=>{let{aliases:t=[],aliveSince:n,groups:o=[],holder:l,keptBy:i,mailbox:a,metadata:u,timers:h=[],
type:f,waiting:y}=e;return s("dl",{class:"facts",children:[f===void 0?null:s(tn,{label:"Type",children:f}),y===void 0?null:
s(tn,{label:"Mailbox",children:_p(y,a)}),n===void 0?null:s(tn,{label:"State kept since",children:s(mt,{ms:n})}),i.length===
0?null:s(tn,{label:"Copies of its state",children:i.join(", ")}),t.length===0?null:s(tn,{label:"Other names",children:t.
join(", ")}),o.length===0?null:s(tn,{label:"Groups",children:o.join(", ")}),h.length===0?null:s(tn,{label:"Timers",children:h.
map(({atMs:g,everyMs:p,id:w,message:k})=>s("div",{children:[k," ",p===void 0?s(H,{children:["at ",s(mt,{ms:g})]}):\`every\\
 \${je(p)}\`]},w))}),u==null?null:s(tn,{label:"Metadata",children:s("pre",{children:JSON.stringify(u,null,2)})}),l===void 0?
null:s(tn,{label:"Epoch",children:l.epoch})]})},yp=({name:e,sworm:t,view:n})=>s(He,{live:ai({sworm:t,name:e,view:n}),children:o=>s(
"pre",{children:JSON.stringify(o,null,2)})}),vp=({candidates:e,holder:t,name:n,onDone:o,sworm:l})=>{let i=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(eo),[a,u]=qe(""),h=i.includes(a)?a:i[0],f=(y,g={})=>async()=>{await Qt(y,{body:{sworm:l,name:n,
...g}}),o()};return s("div",{class:"actions",children:[h===void 0?null:s(H,{children:[s("label",{children:["Move to"," ",
s("select",{value:h,onChange:({currentTarget:{value:y}})=>u(y),children:i.map(y=>s("option",{value:y,children:y},y))})]}),
s(Gt,{label:"Move",question:\`Move \${n} to \${h}?\`,act:f("move",{node:h})})]}),s(Gt,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:f("restart")}),s(Gt,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:f("end"),isDangerous:!0})]})},dc=({name:e,sworm:t})=>{let[n,o]=qe(0),l=ge("why",{sworm:t,
name:e},mp,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("h2",{id:"process",children:e}),
s("span",{class:"hint",children:["in ",t]})]}),s(He,{live:l,children:i=>s(H,{children:[s("p",{class:"place",children:[s(
un,{level:hp[i.status]??"ok",children:i.status})," ",i.holder===void 0?null:s(H,{children:["on ",s(it,{node:i.holder.node})]}),
i.status!=="moving"||i.pendingMove===void 0?null:s(H,{children:[", moves to ",s(it,{node:i.pendingMove})]})]}),s("p",{children:[
s("strong",{children:"Why there?"})," ",i.why]}),i.holder===void 0?null:s(vp,{...i,name:e,sworm:t,onDone:()=>o(a=>a+1)}),
i.sends===void 0?null:s(fc,{...i.sends}),s("div",{class:"columns",children:[s("div",{hidden:i.history.length===0,children:[
s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:i.history.toReversed().map(({atMs:a,what:u})=>s(
"li",{children:[s(mt,{ms:a})," ",s("span",{children:u})]},\`\${a} \${u}\`))})]}),s("div",{children:[s("h3",{children:"Detail\\
s"}),s(gp,{report:i})]})]}),i.views?.map(a=>s("div",{children:[s("h3",{children:["View “",a,"”"]}),s(yp,{name:e,sworm:t,
view:a})]},a)),s(cc,{name:e,sworm:t,hasViews:(i.views?.length??0)>0})]})})]})};var Xs=5e3,pc=100,wp=1e3,mc="results",hc=()=>[...document.querySelectorAll(\`#\${mc} a.name\`)],_c=()=>{let{path:[e],query:t}=Se(),
n=Ot(null),o=e==="processes";pt(()=>{let a=u=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");u.
key!=="/"||h||u.ctrlKey||u.metaKey||(u.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let l=a=>Et(X(["processes"],{text:a,sworm:o?t.sworm:void 0}),o),i=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),hc()[0]?.focus())};return s("form",{role:"search",onSubmit:a=>{a.preventDefault(),
o&&Et(X(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:o?t.text??"":"",onInput:({currentTarget:{value:a}})=>l(a),
onKeyDown:i})})},bp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=hc(),o=n.indexOf(
document.activeElement)+t;o<0?document.querySelector("[role=search] input").focus():n[o]?.focus()},Sp=({sworm:e,text:t})=>{
let n=ge("stored",{sworm:e,prefix:t,limit:pc},Xs),o=n.data?.names.filter(({isAsleep:l})=>l)??[];return n.error!==void 0?
s("p",{class:"error",children:["The store of ",e,": ",n.error]}):o.length===0?null:s(H,{children:[s("h3",{children:["Asl\\
eep in ",e]}),s("ol",{class:"list",children:o.map(({name:l})=>s("li",{children:s(Nt,{class:"name",name:l,sworm:e})},l))})]})},
kp=({isPartial:e,matches:t,names:n})=>s(H,{children:[s("p",{class:"hint",role:"status",children:[t===0?"No process in me\\
mory has such a name":be(t,"process","processes"),t===wp?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",
e?". There are too many names to search all of them: type the whole name":""]}),s("table",{children:[s("caption",{class:"\\
unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"col",children:"Name"}),s("th",{scope:"\\
col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"Sworm"}),s("th",{scope:"col",children:"\\
Node"})]})}),s("tbody",{id:mc,onKeyDown:bp,children:n.map(({name:o,node:l,sworm:i,type:a})=>s("tr",{children:[s("td",{children:s(
Nt,{class:"name",name:o,sworm:i})}),s("td",{class:"minor",children:a}),s("td",{class:"minor",children:i}),s("td",{children:s(
it,{node:l})})]},JSON.stringify([i,o])))})]})]}),xp=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n} (\${t} in m\\
emory, \${e} asleep)\`,gc=()=>{let{query:e}=Se(),{sworm:t="",text:n=""}=e,o=ge("find",{text:n,sworm:t,limit:pc},Xs),{data:l=[]}=ge(
"sworms",{},Xs),i=l.filter(u=>u.isStored&&(t===""||u.sworm===t));pt(()=>{if(e.open===void 0||o.isStale||o.data===void 0)
return;let[u]=o.data.names;Et(X(["processes"],{text:n,sworm:t}),!0),u!==void 0&&Et(Xn(u.sworm,u.name))},[e.open,o.data]);
let a=u=>Et(X(["processes"],{text:n,sworm:u}),!0);return s("section",{"aria-labelledby":"processes",children:[s("header",
{children:[s("h2",{id:"processes",children:"Processes"}),s("label",{children:["in"," ",s("select",{value:t,onChange:({currentTarget:{
value:u}})=>a(u),children:[s("option",{value:"",children:"all sworms"}),l.map(u=>s("option",{value:u.sworm,children:xp(u)},
u.sworm))]})]})]}),s(He,{live:o,children:u=>s(kp,{...u})}),i.map(({sworm:u})=>s(Sp,{sworm:u,text:n},u))]})};var Ep=3e3,yc={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},vc={node:"",
process:"processes",execution:"workflows"},Rp=(e,{data:t})=>{let[n="",o="",l=""]=e.path,i=ws(e);return n==="messages"?s(
Ti,{minutes:i}):n==="processes"?s(gc,{}):n==="process"?s(dc,{sworm:o,name:l},\`\${o}/\${l}\`):n==="workflows"?s(vi,{chosen:o}):
n==="execution"?s(bi,{workflow:o,id:l},\`\${o}/\${l}\`):n==="events"?s(ui,{}):t===void 0?null:n==="node"?s(rc,{id:o,overview:t,
minutes:i},o):s(ic,{overview:t,minutes:i})},Tp=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),ri(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),Mp=e=>{let t=Ot(null),n=Ot(e);return pt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Ap=({onToken:e})=>{let t=Se(),[n=""]=t.path,o=Mp(t.path.join("/")),i=ge("overview",{minutes:n===
""||n==="node"?ws(t):1},Ep),a=[...t.path.slice(1),yc[vc[n]??n],"Sworm"];return pt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s(H,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(yc).map(([u,h])=>s("a",{href:X([u]),"aria-current":u===(vc[n]??n)?"page":void 0,children:h},u))}),
s(_c,{})]}),i.needsToken?s(Tp,{onToken:e}):s(H,{children:[s(ki,{live:i}),s("main",{ref:o,tabIndex:-1,children:Rp(t,i)})]})]})},
Lp=()=>{let[e,t]=qe(0);return s(Ap,{onToken:()=>t(e+1)},e)};Gr(s(Lp,{}),document.body);})();
`
