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
"use strict";(()=>{var eo,fe,Nr,Jc,cn,Lr,Dr,Fr,es,Kl,kl,Hr,ls,ts,ns,Qc,Ql={},Zl=[],Zc=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
to=Array.isArray;function Jt(e,t){for(var n in t)e[n]=t[n];return e}function os(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Xc(e,t,n){var l,o,i,a={};for(i in t)i=="key"?l=t[i]:i=="ref"?o=t[i]:a[i]=t[i];if(arguments.length>2&&(a.children=
arguments.length>3?eo.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)a[i]===void 0&&
(a[i]=e.defaultProps[i]);return Yl(e,a,l,o,null)}function Yl(e,t,n,l,o){var i={type:e,props:t,key:n,ref:l,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:o??++Nr,__i:-1,__u:0};return o==null&&fe.vnode!=null&&fe.vnode(i),i}function I(e){return e.children}function Jl(e,t){this.props=e,this.context=t}function kn(e,t){if(t==null)return e.__?kn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?kn(e):null}function eu(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,l=[],o=[],i=Jt({},t);i.__v=t.__v+1,fe.vnode&&fe.
vnode(i),ss(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,l,n??kn(t),!!(32&t.__u),o),i.__v=t.__v,i.__.__k[i.__i]=
i,zr(l,i,o),t.__e=t.__=null,i.__e!=n&&$r(i)}}function $r(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),$r(e)}function Pr(e){(!e.__d&&(e.__d=!0)&&
cn.push(e)&&!Xl.__r++||Lr!=fe.debounceRendering)&&((Lr=fe.debounceRendering)||Dr)(Xl)}function Xl(){try{for(var e,t=1;cn.
length;)cn.length>t&&cn.sort(Fr),e=cn.shift(),t=cn.length,eu(e)}finally{cn.length=Xl.__r=0}}function Vr(e,t,n,l,o,i,a,u,h,f,y){
var g,p,w,k,M,O,D=l&&l.__k||Zl,S=t.length;for(h=tu(n,t,D,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(p=w.__i!=-1&&D[w.__i]||Ql,
w.__i=g,O=ss(e,w,p,o,i,a,u,h,f,y),k=w.__e,w.ref&&p.ref!=w.ref&&(p.ref&&rs(p.ref,null,w),y.push(w.ref,w.__c||k,w)),M==null&&
k!=null&&(M=k),4&w.__u?(h=Ir(w,h,e),p.__e&&(p.__e=null)):typeof w.type=="function"&&O!==void 0?h=O:k&&(h=k.nextSibling),
w.__u&=-7);return n.__e=M,h}function tu(e,t,n,l,o){var i,a,u,h,f,y=n.length,g=y,p=0;for(e.__k=new Array(o),i=0;i<o;i++)(a=
t[i])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a=="string"||typeof a=="number"||typeof a=="bigint"||a.constructor==
String?a=e.__k[i]=Yl(null,a,null,null,null):to(a)?a=e.__k[i]=Yl(I,{children:a},null,null,null):a.constructor===void 0&&a.
__b>0?a=e.__k[i]=Yl(a.type,a.props,a.key,a.ref?a.ref:null,a.__v):e.__k[i]=a,h=i+p,a.__=e,a.__b=e.__b+1,u=null,(f=a.__i=nu(
a,n,h,g))!=-1&&(g--,(u=n[f])&&(u.__u|=2)),u==null||u.__v==null?(f==-1&&(o>y?p--:o<y&&p++),typeof a.type!="function"&&(a.
__u|=4)):f!=h&&(f==h-1?p--:f==h+1?p++:(f>h?p--:p++,a.__u|=4))):e.__k[i]=null;if(g)for(i=0;i<y;i++)(u=n[i])!=null&&(2&u.__u)==
0&&(u.__e==l&&(l=kn(u)),Br(u,u));return l}function Ir(e,t,n){var l,o;if(typeof e.type=="function"){for(l=e.__k,o=0;l&&o<
l.length;o++)l[o]&&(l[o].__=e,t=Ir(l[o],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=kn(e)),t=n.insertBefore(e.
__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function nu(e,t,n,l){var o,i,a,u=e.key,h=e.type,f=t[n],y=f!=null&&(2&f.__u)==0;if(f===null&&u==null||y&&u==f.key&&h==f.type)
return n;if(l>(y?1:0)){for(o=n-1,i=n+1;o>=0||i<t.length;)if((f=t[a=o>=0?o--:i++])!=null&&(2&f.__u)==0&&u==f.key&&h==f.type)
return a}return-1}function Cr(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Zc.test(t)?n:n+
"px"}function jl(e,t,n,l,o){var i,a;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&
(e.style.cssText=l=""),l)for(t in l)n&&t in n||Cr(e.style,t,"");if(n)for(t in n)l&&n[t]==l[t]||Cr(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")i=t!=(t=t.replace(Hr,"$1")),a=t.toLowerCase(),t=a in e||t=="onFocusOut"||t=="onFocusIn"?a.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+i]=n,n?l?n[kl]=l[kl]:(n[kl]=ls,e.addEventListener(t,i?ns:ts,i)):e.removeEventListener(t,i?ns:ts,i);else{
if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function Or(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[Kl]==null)t[Kl]=ls++;else if(t[Kl]<
n[kl])return;return n(fe.event?fe.event(t):t)}}}function ss(e,t,n,l,o,i,a,u,h,f){var y,g,p,w,k,M,O,D,S,F,T,G,L,Y,q,Q,z=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),i=[u=t.__e=n.__e]),(y=fe.__b)&&y(t);e:if(typeof z==
"function"){g=a.length;try{if(S=t.props,F=z.prototype&&z.prototype.render,T=(y=z.contextType)&&l[y.__c],G=y?T?T.props.value:
y.__:l,n.__c?D=(p=t.__c=n.__c).__=p.__E:(F?t.__c=p=new z(S,G):(t.__c=p=new Jl(S,G),p.constructor=z,p.render=ou),T&&T.sub(
p),p.state||(p.state={}),p.__n=l,w=p.__d=!0,p.__h=[],p._sb=[]),F&&p.__s==null&&(p.__s=p.state),F&&z.getDerivedStateFromProps!=
null&&(p.__s==p.state&&(p.__s=Jt({},p.__s)),Jt(p.__s,z.getDerivedStateFromProps(S,p.__s))),k=p.props,M=p.state,p.__v=t,w)
F&&z.getDerivedStateFromProps==null&&p.componentWillMount!=null&&p.componentWillMount(),F&&p.componentDidMount!=null&&p.
__h.push(p.componentDidMount);else{if(F&&z.getDerivedStateFromProps==null&&S!==k&&p.componentWillReceiveProps!=null&&p.componentWillReceiveProps(
S,G),t.__v==n.__v||!p.__e&&p.shouldComponentUpdate!=null&&p.shouldComponentUpdate(S,p.__s,G)===!1){t.__v!=n.__v&&(p.props=
S,p.state=p.__s,p.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(E){E&&(E.__=t)}),Zl.push.apply(p.__h,p._sb),p._sb=
[],p.__h.length&&a.push(p),u=kn(n);break e}p.componentWillUpdate!=null&&p.componentWillUpdate(S,p.__s,G),F&&p.componentDidUpdate!=
null&&p.__h.push(function(){p.componentDidUpdate(k,M,O)})}if(p.context=G,p.props=S,p.__P=e,p.__e=!1,L=fe.__r,Y=0,F)p.state=
p.__s,p.__d=!1,L&&L(t),y=p.render(p.props,p.state,p.context),Zl.push.apply(p.__h,p._sb),p._sb=[];else do p.__d=!1,L&&L(t),
y=p.render(p.props,p.state,p.context),p.state=p.__s;while(p.__d&&++Y<25);p.state=p.__s,p.getChildContext!=null&&(l=Jt(Jt(
{},l),p.getChildContext())),F&&!w&&p.getSnapshotBeforeUpdate!=null&&(O=p.getSnapshotBeforeUpdate(k,M)),q=y!=null&&y.type===
I&&y.key==null?Ur(y.props.children):y,u=Vr(e,to(q)?q:[q],t,n,l,o,i,a,u,h,f),p.base=t.__e,t.__u&=-161,p.__h.length&&a.push(
p),D&&(p.__E=p.__=null)}catch(E){if(a.length=g,t.__v=null,h||i!=null){if(E.then){for(t.__u|=h?160:128;u&&u.nodeType==8&&
u.nextSibling;)u=u.nextSibling;i!=null&&(i[i.indexOf(u)]=null),t.__e=u}else if(i!=null)for(Q=i.length;Q--;)os(i[Q])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),E.then||Wr(t),fe.__e(E,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):u=t.__e=lu(n.__e,t,n,l,o,i,a,h,f);return(y=fe.diffed)&&y(t),128&t.__u?void 0:u}function Wr(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Wr))}function zr(e,t,n){for(var l=0;l<n.length;l++)rs(n[l],n[++l],n[++l]);fe.__c&&fe.__c(t,e),e.some(
function(o){try{e=o.__h,o.__h=[],e.some(function(i){i.call(o)})}catch(i){fe.__e(i,o.__v)}})}function Ur(e){return typeof e!=
"object"||e==null||e.__b>0?e:to(e)?e.map(Ur):e.constructor!==void 0?null:Jt({},e)}function lu(e,t,n,l,o,i,a,u,h){var f,y,
g,p,w,k,M,O=n.props||Ql,D=t.props,S=t.type;if(S=="svg"?o="http://www.w3.org/2000/svg":S=="math"?o="http://www.w3.org/199\\
8/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i!=null){for(f=0;f<i.length;f++)if((w=i[f])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,i[f]=null;break}}if(e==null){if(S==null)return document.createTextNode(D);e=document.
createElementNS(o,S,D.is&&D),u&&(fe.__m&&fe.__m(t,i),u=!1),i=null}if(S==null)O===D||u&&e.data==D||(e.data=D);else{if(i=S==
"textarea"&&D.defaultValue!=null?null:i&&eo.call(e.childNodes),!u&&i!=null)for(O={},f=0;f<e.attributes.length;f++)O[(w=e.
attributes[f]).name]=w.value;for(f in O)w=O[f],f=="dangerouslySetInnerHTML"?g=w:f=="children"||f in D||f=="value"&&"defa\\
ultValue"in D||f=="checked"&&"defaultChecked"in D||jl(e,f,null,w,o);for(f in D)w=D[f],f=="children"?p=w:f=="dangerouslyS\\
etInnerHTML"?y=w:f=="value"?k=w:f=="checked"?M=w:u&&typeof w!="function"||O[f]===w||jl(e,f,w,O[f],o);if(y)u||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),Vr(t.type=="template"?e.content:
e,to(p)?p:[p],t,n,l,S=="foreignObject"?"http://www.w3.org/1999/xhtml":o,i,a,i?i[0]:n.__k&&kn(n,0),u,h),i!=null)for(f=i.length;f--;)
os(i[f]);u&&S!="textarea"||(f="value",S=="progress"&&k==null?e.removeAttribute("value"):k!=null&&(k!==e[f]||S=="progress"&&
!k||S=="option"&&k!=O[f])&&jl(e,f,k,O[f],o),f="checked",M!=null&&M!=e[f]&&jl(e,f,M,O[f],o))}return e}function rs(e,t,n){
try{if(typeof e=="function"){var l=typeof e.__u=="function";l&&e.__u(),l&&t==null||(e.__u=e(t))}else e.current=t}catch(o){
fe.__e(o,n)}}function Br(e,t,n){var l,o;if(fe.unmount&&fe.unmount(e),(l=e.ref)&&(l.current&&l.current!=e.__e||rs(l,null,
t)),(l=e.__c)!=null){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(i){fe.__e(i,t)}l.base=l.__P=l.__n=null}
if(l=e.__k)for(o=0;o<l.length;o++)l[o]&&Br(l[o],t,n||typeof e.type!="function");n||os(e.__e),e.__c=e.__=e.__e=void 0}function ou(e,t,n){
return this.constructor(e,n)}function Gr(e,t,n){var l,o,i,a;t==document&&(t=document.documentElement),fe.__&&fe.__(e,t),
o=(l=typeof n=="function")?null:n&&n.__k||t.__k,i=[],a=[],ss(t,e=(!l&&n||t).__k=Xc(I,null,[e]),o||Ql,Ql,t.namespaceURI,!l&&
n?[n]:o?null:t.firstChild?eo.call(t.childNodes):null,i,!l&&n?n:o?o.__e:t.firstChild,l,a),zr(i,e,a),e.props.children=null}eo=Zl.slice,fe={__e:function(e,t,n,l){for(var o,i,a;t=t.__;)if((o=t.__c)&&!o.__)try{if((i=o.constructor)&&i.getDerivedStateFromError!=
null&&(o.setState(i.getDerivedStateFromError(e)),a=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,l||{}),a=o.__d),
a)return o.__E=o}catch(u){e=u}throw e}},Nr=0,Jc=function(e){return e!=null&&e.constructor===void 0},Jl.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Jt({},this.state),typeof e=="function"&&(e=
e(Jt({},n),this.props)),e&&Jt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),Pr(this))},Jl.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),Pr(this))},Jl.prototype.render=I,cn=[],Dr=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,Fr=function(e,t){return e.__v.__b-t.__v.__b},Xl.__r=0,es=Math.random().
toString(8),Kl="__d"+es,kl="__a"+es,Hr=/(PointerCapture)$|Capture$/i,ls=0,ts=Or(!1),ns=Or(!0),Qc=0;var Qn,Le,is,qr,lo=0,ei=[],Oe=fe,jr=Oe.__b,Kr=Oe.__r,Yr=Oe.diffed,Jr=Oe.__c,Qr=Oe.unmount,Zr=Oe.__;function oo(e,t){Oe.__h&&
Oe.__h(Le,e,lo||t),lo=0;var n=Le.__H||(Le.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function qe(e){
return lo=1,su(li,e)}function su(e,t,n){var l=oo(Qn++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):li(void 0,t),function(u){var h=l.
__N?l.__N[0]:l.__[0],f=l.t(h,u);h!==f&&(l.__N=[f,l.__[1]],l.__c.setState({}))}],l.__c=Le,!Le.__f)){var o=function(u,h,f){
if(!l.__c.__H)return!0;var y=!1,g=l.__c.props!==u;if(l.__c.__H.__.some(function(w){if(w.__N){y=!0;var k=w.__[0];w.__=w.__N,
w.__N=void 0,k!==w.__[0]&&(g=!0)}}),i){var p=i.call(this,u,h,f);return y?p||g:p}return!y||g};Le.__f=!0;var i=Le.shouldComponentUpdate,
a=Le.componentWillUpdate;Le.componentWillUpdate=function(u,h,f){if(this.__e){var y=i;i=void 0,o(u,h,f),i=y}a&&a.call(this,
u,h,f)},Le.shouldComponentUpdate=o}return l.__N||l.__}function dt(e,t){var n=oo(Qn++,3);!Oe.__s&&ni(n.__H,t)&&(n.__=e,n.
u=t,Le.__H.__h.push(n))}function Ot(e){return lo=5,xn(function(){return{current:e}},[])}function xn(e,t){var n=oo(Qn++,7);return ni(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function ti(){var e=oo(Qn++,11);if(!e.__){for(var t=Le.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function ru(){for(var e;e=ei.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(no),
t.__h.some(as),t.__h=[]}catch(n){t.__h=[],Oe.__e(n,e.__v)}}}Oe.__b=function(e){Le=null,jr&&jr(e)},Oe.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),Zr&&Zr(e,t)},Oe.__r=function(e){Kr&&Kr(e),Qn=0;var t=(Le=e.__c).__H;t&&(is===Le?(t.__h=
[],Le.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(no),t.__h.some(as),t.__h=[],Qn=0)),
is=Le},Oe.diffed=function(e){Yr&&Yr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(ei.push(t)!==1&&qr===Oe.requestAnimationFrame||
((qr=Oe.requestAnimationFrame)||iu)(ru)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),is=Le=null},Oe.__c=function(e,t){
t.some(function(n){try{n.__h.some(no),n.__h=n.__h.filter(function(l){return!l.__||as(l)})}catch(l){t.some(function(o){o.
__h&&(o.__h=[])}),t=[],Oe.__e(l,n.__v)}}),Jr&&Jr(e,t)},Oe.unmount=function(e){Qr&&Qr(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(l){try{no(l)}catch(o){t=o}}),n.__H=void 0,t&&Oe.__e(t,n.__v))};var Xr=typeof requestAnimationFrame=="funct\\
ion";function iu(e){var t,n=function(){clearTimeout(l),Xr&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);Xr&&
(t=requestAnimationFrame(n))}function no(e){var t=Le,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Le=t}function as(e){
var t=Le;e.__c=e.__(),Le=t}function ni(e,t){return!e||e.length!==t.length||t.some(function(n,l){return n!==e[l]})}function li(e,t){
return typeof t=="function"?t(e):t}var cs=new Intl.NumberFormat("en",{maximumFractionDigits:0}),us=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
au=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),cu=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),uu=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),fu=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),du="–",fs=e=>t=>t==null?du:e(t),Pe=fs(e=>Math.abs(e)<10?
us.format(e):cs.format(e)),je=fs(e=>e<1e3?\`\${Pe(e)} ms\`:e<6e4?\`\${us.format(e/1e3)} s\`:\`\${cs.format(e/6e4)} min\`),Rn=e=>{
if(e<6e4)return je(Math.max(0,e));let t=i=>Math.floor(e/i),[n,l,o]=[t(1e3),t(6e4),t(36e5)];return o===0?\`\${l} min \${n%60}\\
 s\`:o<24?\`\${o} h \${l%60} min\`:\`\${t(864e5)} d \${o%24} h\`},Zn=fs(e=>e<2**30?\`\${Pe(e/2**20)} MiB\`:\`\${us.format(e/2**30)} Gi\\
B\`),xt=e=>au.format(e),oi=e=>cu.format(e),so=e=>uu.format(e),ro=e=>fu.format(e),Te=(e,t,n=\`\${t}s\`)=>\`\${cs.format(e)} \${e===
1?t:n}\`;var si="sworm token",ds=sessionStorage.getItem(si)??"",ri=e=>{ds=e,sessionStorage.setItem(si,e)},xl=class extends Error{},
io=e=>e instanceof TypeError?"The node does not respond":e.message,Qt=async(e,{body:t,signal:n}={})=>{let l=ds===""?{}:{
authorization:\`Bearer \${ds}\`};t!==void 0&&(l["content-type"]="application/json");let o=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},i=await fetch(e,{headers:l,...o,...n===void 0?{}:{signal:n}});if(i.ok)return i;let{error:a}=await i.json().
catch(()=>({})),u=a??\`The node responded with status \${i.status}\`;throw i.status===401?new xl(u):new Error(u)},Rl=(e,t)=>{
let n=Object.entries(t).filter(([,o])=>o!==void 0&&o!==""),l=new URLSearchParams(n.map(([o,i])=>[o,String(i)])).toString();
return l===""?e:\`\${e}?\${l}\`};var pu=2e3,mu=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},ii=(e,t,n,l)=>{
let[{dataUrl:o,...i},a]=qe({});return dt(()=>mu(async u=>{let h=f=>{u.aborted||a({data:f,dataUrl:e})};for(;!u.aborted;){
try{await l(await Qt(e,{signal:u}),h)}catch(f){if(u.aborted)return;a(({data:y,dataUrl:g=e})=>({...y===void 0?{}:{data:y,
dataUrl:g},error:io(f),needsToken:f instanceof xl}))}await new Promise(f=>setTimeout(f,t))}}),[e,t,n]),{...i,isStale:o!==
e}},Re=(e,t,n,l=0)=>ii(Rl(e,t),n,l,async(o,i)=>i(await o.json())),hu=/^event: (\\w+)\\ndata: (.*)$/ms,ai=e=>ii(Rl("view",e),
pu,0,async({body:t},n)=>{let l=t.pipeThrough(new TextDecoderStream).getReader(),o="";for(let i=await l.read();!i.done;i=
await l.read()){let a=(o+i.value).split(\`

\`);o=a.pop();for(let u of a){let[,h,f]=hu.exec(u)??[];if(h==="value"&&n(JSON.parse(f)),h==="end")throw new Error(JSON.parse(
f))}}});var _u=e=>{try{return decodeURIComponent(e)}catch{return e}},gu=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(_u),query:Object.fromEntries(new URLSearchParams(n))}},te=(e,t={})=>Rl(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),ao=e=>te(["node",e]),Xn=(e,t)=>te(["process",e,t]),Rt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},we=()=>{let[e,t]=qe(location.hash);return dt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),gu(
e)};var yu=0;function s(e,t,n,l,o,i){t||(t={});var a,u,h=t;if("ref"in h)for(u in h={},t)u=="ref"?a=t[u]:h[u]=t[u];var f={type:e,props:h,
key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--yu,__i:-1,__u:0,__source:o,__self:i};if(typeof e==
"function"&&(a=e.defaultProps))for(u in a)h[u]===void 0&&(h[u]=a[u]);return fe.vnode&&fe.vnode(f),f}var pt=({node:e})=>s("a",{href:ao(e),children:e}),Nt=({class:e,name:t,sworm:n})=>s("a",{class:e,href:Xn(n,t),children:t}),
un=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),mt=({ms:e})=>{let t=so(e)===so(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:ro(e),children:t?xt(e):\`\${so(e)}, \${xt(e)}\`})},He=({children:e,live:{data:t,
error:n}})=>s(I,{children:[n===void 0?null:s("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?s("p",{class:"\\
empty",children:"Loading…"}):null:e(t)]});var vu=2e3,wu=100,ci={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},bu={warning:"warning",error:"critical"},Su=({
atMs:e,count:t,level:n,names:l,node:o,sworm:i,text:a,untilMs:u})=>{let h=i===void 0,[f]=l,y=h?ao(o):l.length===1?Xn(i,f):
void 0;return s("li",{children:[s(mt,{ms:u}),s("div",{children:[n==="info"?null:s(un,{level:bu[n],children:n})," ",y===void 0?
a:s("a",{href:y,children:a})," ",h?null:s("small",{children:["on ",s(pt,{node:o})]}),t>1&&xt(e)!==xt(u)?s("small",{children:[
", since ",xt(e)]}):null,h||l.length<2?null:s("div",{class:"names",children:[l.map(g=>s(Nt,{name:g,sworm:i},g)),t>l.length?
s("small",{children:["and ",Te(t-l.length,"other")]}):null]})]})]})},ku=({atMs:e,kind:t,node:n,sworm:l="",text:o})=>[e,n,
t,l,o].join(" "),ui=()=>{let{query:{before:e,group:t=""}}=we(),n=ci[t]?.kinds.join()??"",l=Re("happened",{kinds:n,before:e,
limit:wu},vu);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"events",children:"\\
Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(ci).map(([o,{label:i}])=>s("a",
{href:te(["events"],{group:o}),"aria-current":o===t?"true":void 0,children:i},o))})]}),s(He,{live:l,children:({events:o,
next:i})=>s(I,{children:[o.length===0?s("p",{class:"empty",children:"Nothing happened"}):null,s("ol",{class:"list timeli\\
ne",children:o.map(a=>s(Su,{...a},ku(a)))}),s("p",{class:"pages",children:[e===void 0?null:s("a",{href:te(["events"],{group:t}),
children:"Latest events"}),i===void 0?null:s("a",{href:te(["events"],{group:t,before:i}),children:"Earlier events"})]})]})})]})};var Gt=({act:e,disabled:t=!1,isDangerous:n=!1,label:l,question:o})=>{let i=Ot(null),[a,u]=qe(),[h,f]=qe(!1),y=async()=>{
f(!0);try{await e()}catch(p){u(io(p))}f(!1)};return s(I,{children:[s("button",{type:"button",disabled:t||h,onClick:()=>{
u(void 0),i.current.showModal()},children:h?\`\${l}…\`:l}),s("dialog",{ref:i,children:s("form",{method:"dialog",children:[
s("p",{children:o}),s("button",{type:"submit",children:"Cancel"})," ",s("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:l})]})}),a===void 0?null:s("p",{class:"error",role:"alert",children:a})]})};var co=200,xu=80,Ru=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,uo=e=>{let t=JSON.stringify(e,Ru,
2)??"",n=t.replace(/\\n */g," ");return n.length<=xu?n:t},fi=(e,t,n)=>\`\${Pe(Math.min(e+1,n))}–\${Pe(Math.min(e+t,n))} of\\
 \${Pe(n)}\`,fo=({text:e})=>{let t=xn(()=>e.split(\`
\`),[e]),[n,l]=qe(0),o=n<t.length?n:0,i=o+co;return s(I,{children:[s("pre",{class:"code",children:t.slice(o,i).join(\`
\`)},o),t.length<=co?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:o===0,onClick:()=>l(o-co),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",fi(o,co,t.length)]}),s("button",{type:"button",disabled:i>=t.length,
onClick:()=>l(i),children:"Next"})]})]})},po=({count:e,size:t})=>{let{path:n,query:l}=we(),o=Number(l.from??0),i=a=>te(n,
{...l,from:a>0?a:void 0});return o===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:o===0?null:s("a",{href:i(
o-t),children:"Previous page"})}),s("span",{class:"hint",children:fi(o,t,e)}),s("span",{children:o+t>=e?null:s("a",{href:i(
o+t),children:"Next page"})})]})};var Eu=e=>{try{return uo(JSON.parse(e))}catch{return e}},ms=({id:e,isCut:t,text:n})=>{let{path:l,query:o}=we();return n===
void 0?s("p",{class:"hint",children:"Hidden: an earlier release has stored it, and it may contain secrets"}):s(I,{children:[
s(fo,{text:t?\`\${n}…\`:Eu(n)}),t?s("a",{href:te(l,{...o,whole:e}),children:"Show all"}):null]})},Tu=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],hs=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let l=Tu.find(([o])=>o.test(n));return l===void 0?{name:n,
kind:e?"compensation":t}:{name:l[0].exec(n)[1],kind:l[1]}},Mu=({step:e})=>{let{kind:t,name:n}=hs(e),l=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:te(["execution",n,l]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${l.slice(0,8)}\`:null,e.attempts===1?null:\`, \${Te(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s(I,{children:[", until ",s(mt,{ms:e.untilMs})]})]})]})},ps=({endMs:e,outcome:t,startMs:n},l)=>Math.max(n,e??
(t==="abandoned"?n:l)),Au=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:l})=>{let{error:o,isEstimated:i,lastAttempts:a,outcome:u,
result:h,startMs:f}=l,y=p=>\`\${100*p/t}%\`,g=s(I,{children:[s(Mu,{step:l}),s("span",{class:\`outcome \${u}\`,children:u}),s("\\
span",{class:"track",children:a.map((p,w)=>{let k=ps(p,n)-p.startMs;return s("i",{class:p.outcome,style:{left:y(p.startMs-
e),width:y(k)},title:\`\${ro(p.startMs)}: \${p.outcome}, \${Rn(k)}\`},w)})}),s("span",{class:"took number",title:i?"Counted f\\
rom the step before it":void 0,children:u==="abandoned"?null:\`\${i?"≈ ":""}\${Rn(ps(l,n)-f)}\`})]});return h===void 0&&o===
void 0?s("div",{class:"step",children:g}):s("details",{open:o!==void 0,children:[s("summary",{class:"step",children:g}),
s("dl",{class:"facts",children:Object.entries({"Last error":o,Result:h}).map(([p,w])=>w&&s("div",{class:w===o?"failure":
void 0,children:[s("dt",{children:p}),s("dd",{children:s(ms,{...w})})]},p))})]})},di=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,l=Math.max(1,...t.map(o=>ps(o,e)-n));return s(I,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(mt,{ms:n}),s("span",{children:["+",Rn(l/2)]}),s("sp\\
an",{children:["+",Rn(l)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(o=>s("li",{children:s(Au,{step:o,
axis:{fromMs:n,lengthMs:l,nowMs:e}})},o.index))})]})};var mi=e=>e>=48&&e<=57,pi=(e,t)=>{let n=t;for(;n<e.length&&mi(e.charCodeAt(n));)n++;return n},el=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let l=n;for(;l>0&&mi(e.charCodeAt(l-1));)l--;let[o,i]=[pi(e,
l),pi(t,l)];if(o>l&&i>l&&o!==i)return o-i;let[a,u]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-u};var Lu=(e,t)=>typeof e=="string"&&typeof t=="string"?el(e,t):Number(e??-1)-Number(t??-1),Pu=(e,t,n)=>{let l=t.find(({id:i})=>i===
n.replace(/^-/,""));if(l===void 0)return e;let o=n.startsWith("-")?-1:1;return e.toSorted((i,a)=>o*Lu(l.value(i),l.value(
a)))},tl=({caption:e,columns:t,empty:n,keyOf:l,rows:o,sort:i=""})=>{let{path:a,query:u}=we(),h=u.sort??i,f=({id:p,isText:w})=>{
let[k,M]=w?[p,\`-\${p}\`]:[\`-\${p}\`,p];Rt(te(a,{...u,sort:h===k?M:k}),!0)},y=p=>h===p?"ascending":h===\`-\${p}\`?"descending":"\\
none",g=({isMinor:p,isText:w})=>\`\${w?"":"number"} \${p?"minor":""}\`.trim();return o.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(p=>s("th",{scope:"\\
col",class:g(p),"aria-sort":y(p.id),children:s("button",{type:"button",onClick:()=>f(p),children:p.label})},p.id))})}),s(
"tbody",{children:Pu(o,t,h).map(p=>s("tr",{children:t.map(w=>s("td",{class:g(w),children:w.render(p)},w.id))},l(p)))})]})};var _s=5e3,_i={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},gs=({status:e})=>s("span",{class:\`status \${_i[e]}\`,children:e}),hi=(e,t,n)=>({id:e,label:t,value:l=>n(
l)??null,render:l=>n(l)===void 0?null:s(mt,{ms:n(l)})}),Cu=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,render:({
id:t,key:n,reason:l})=>s(I,{children:[s("a",{href:te(["execution",e,t]),children:n||t}),l===void 0?null:s("div",{class:"\\
error sentence",children:l})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,render:t=>s(gs,{...t})},{...hi(
"started","Started",t=>t.startedMs),isMinor:!0},{...hi("since","Since",t=>t.sinceMs),isMinor:!0}],gi=({executions:e,next:t,
workflow:n})=>s(tl,{caption:\`Executions of \${n}\`,columns:Cu(n),rows:e,keyOf:({id:l})=>l,empty:t===void 0?"No such execut\\
ion":"None among these"}),Ou=({workflow:e})=>{let{path:t,query:{after:n,status:l}}=we();return s(He,{live:Re("executions",
{workflow:e,status:l,after:n},_s),children:o=>s(I,{children:[s(gi,{workflow:e,...o}),s("p",{class:"pages",children:[s("a",
{href:te(t,{status:l}),children:"Newest first"}),o.next===void 0?null:s("a",{href:te(t,{status:l,after:o.next}),children:"\\
Next page"})]})]})})},yi=(e,t)=>t===void 0?Object.values(e).reduce((n,l)=>n+l):e[t],Nu=({counts:e})=>{let{path:t,query:n}=we();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(_i)].map(([l,o])=>{let i=yi(
e,l);return s("a",{href:te(t,{status:l}),"aria-current":l===n.status?"true":void 0,children:[s("b",{class:i===0?"none":o,
children:Pe(i)})," ",l??"All"]},l)})})},Du=({workflow:e})=>{let{path:t,query:{after:n,from:l,order:o,status:i}}=we();return s(
He,{live:Re("newest",{workflow:e,status:i,from:l},_s),children:({counts:a,error:u,executions:h,isComplete:f,listed:y,pageSize:g})=>s(
I,{children:[s(Nu,{counts:a}),u===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",u]}),
f?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),o==="id"||n!==void 0?s(Ou,{workflow:e}):
s(I,{children:[s(gi,{workflow:e,executions:h}),s(po,{count:y,size:g}),y>=yi(a,i)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:te(t,{status:i,order:"id"}),children:"List all by id"})]})]})]})})},Fu=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),Rt(te(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),vi=({chosen:e})=>{let t=Re("workflows",{},_s),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(l=>s("a",{href:te(["workflows",l]),"aria-current":l===n?"true":void 0,children:l},l))}),n===void 0?
null:s(Fu,{workflow:n})]}),s(He,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(Du,{workflow:n},n)})]})};var Hu=3e3,wi=({status:e})=>["Running","Suspended","Stuck"].includes(e),$u=({timeline:e})=>{let{count:t,current:n,nowMs:l,
pageSize:o,sinceMs:i=l,startedMs:a,status:u}=e,{path:h}=we();return s("dl",{class:"summary",children:[s("div",{children:[
s("dt",{children:"Status"}),s("dd",{children:s(gs,{status:u})})]}),a===void 0?null:s(I,{children:[s("div",{children:[s("\\
dt",{children:"Started"}),s("dd",{children:s(mt,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:Rn(
(wi(e)?l:i)-a)})]})]}),n.map(f=>{let{kind:y,name:g}=hs(f),p=te(h,{from:f.index-f.index%o});return s("div",{children:[s("\\
dt",{class:"sentence",children:[f.outcome==="waiting"?"waits for":f.outcome," ",y]}),s("dd",{children:t>o?s("a",{href:p,
children:g}):g})]},f.index)})]})},Vu=({timeline:{error:e,payload:t,result:n,showsValues:l}})=>l?s("div",{class:"columns",
children:Object.entries({Payload:t,Result:n,Error:e}).map(([o,i])=>i&&s("div",{class:i===e?"failure":void 0,children:[s(
"h3",{children:o}),s(ms,{...i})]},o))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe\\
.layer the options states: true and token"}),bi=({id:e,workflow:t})=>{let{from:n,whole:l}=we().query,[o,i]=qe(0),a=Re("t\\
imeline",{workflow:t,id:e,from:n,whole:l},Hu,o),u=a.data?.key||e,h=f=>async()=>{await Qt(f,{body:{workflow:t,id:e}}),i(y=>y+
1)};return s("section",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:te(["workflows",
t]),children:t})," / ",u]}),a.data?.id===u?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!wi(a.data)?
null:s("div",{class:"actions",children:[s(Gt,{label:"Resume",question:\`Resume \${u}? A step at which it is stuck runs aga\\
in.\`,act:h("resume"),disabled:a.data.status==="Running"}),s(Gt,{label:"Interrupt",question:\`Interrupt \${u} and its child\\
ren for good? Its compensations will run.\`,act:h("interrupt"),isDangerous:!0})]})]}),s(He,{live:a,children:f=>s(I,{children:[
s($u,{timeline:f}),f.reason?s("p",{class:"reason sentence",children:f.reason}):null,s("h3",{children:["Timeline ",s("sma\\
ll",{children:Te(f.count,"step")})]}),s(di,{steps:f.steps,nowMs:f.nowMs}),s(po,{count:f.count,size:f.pageSize}),s(Vu,{timeline:f})]})})]})};var nl=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([l,o])=>[l,t(o)]))};var mo=e=>{let t=e[0]?.length??0,n=e.map(l=>l.findIndex(o=>o!==null)).filter(l=>l>=0);return Math.max(0,Math.min(...n,t-
12))};var Iu=6e4,Wu=3,zu=50,Uu=250,ys=e=>{let t=e.filter(n=>n!==null).sort((n,l)=>n-l);return t[t.length>>1]??null},Bu=e=>e.filter(
t=>t!==null).length>e.length/2?ys(e):null,Gu=({cordoned:e,isSilent:t,status:n},{lag:l,p99:o},i)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:l!==null&&l>Uu?["warning","overloaded"]:o!==null&&o>i?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],Si={critical:0,warning:1,unknown:2,ok:3},ll=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Iu/e)),l=t.map(({series:a})=>nl(a,u=>u.slice(-n))),o=l.map(a=>nl(a,ys)),i=Math.max(zu,(ys(o.map(({p99:a})=>a))??
0)*Wu);return t.map((a,u)=>{let h=o[u],[f,y]=Gu(a,nl(l[u],Bu),i);return{node:a,level:f,status:y,recent:h}}).sort((a,u)=>Si[a.
level]-Si[u.level]||el(a.node.node,u.node.node))};var qu={ok:"✓",warning:"!",critical:"✕"},vs=8,ju=({nodes:e})=>s(I,{children:["Look at ",e.slice(0,vs).map(({node:{node:t},
status:n},l)=>s("span",{children:[l===0?"":", ",s(pt,{node:t})," (",n,")"]},t)),e.length>vs?\` and \${Te(e.length-vs,"more\\
 node")}\`:null]}),ki=({live:{data:e,error:t}})=>{if(t!==void 0)return s("p",{class:"health critical",role:"alert",children:[
"✕ ",t]});if(e===void 0)return s("p",{class:"health",children:"Loading…"});let{findings:n,level:l,text:o}=e.health,i=ll(
e).filter(({level:u})=>u==="warning"||u==="critical"),a=l==="ok"&&i.length>0?"warning":l;return s("div",{class:\`health \${a}\`,
children:[s("p",{role:"status",children:[s("span",{"aria-hidden":"true",children:qu[a]})," ",i.length===0?o:l==="ok"?"":
\`\${o}. \`,i.length===0?null:s(ju,{nodes:i})]}),n.length===0?null:s("details",{children:[s("summary",{children:"What is wr\\
ong, and what to do"}),s("ul",{children:n.map(({advice:u,condition:h,text:f})=>s("li",{children:[h===void 0?f:\`\${f} [\${h}\\
]\`,u===void 0?null:s("small",{children:u})]},f))})]})]})};var xi=[5,15,60],Ku=15,ws=({query:e})=>xi.find(t=>String(t)===e.minutes)??Ku,ol=({minutes:e})=>{let{path:t,query:n}=we();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:l}})=>Rt(te(t,
{...n,minutes:l}),!0),children:xi.map(l=>s("option",{value:l,children:[l," minutes"]},l))})]})};var Yu=3e3,El={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},Ju=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((o,i)=>o+i,0),
l=Object.entries(t).map(([o,i])=>\`\${El[o]}: \${je(i)}\`);return s("span",{class:"parts",title:l.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([o,i])=>s("i",{class:o,style:{width:\`\${i/
n*100}%\`}},o))}),El[e]]})},Ri=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,render:({message:e,sworm:t,
type:n})=>s(I,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Ca\\
lls",value:({calls:e})=>e,render:({calls:e})=>Pe(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,render:({
errors:e})=>s("span",{class:e>0?"bad":"",children:Pe(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,render:({
mean:e})=>je(e)},{id:"p99",label:"p99",value:({p99:e})=>e,render:({p99:e})=>je(e)},{id:"mostly",label:"Most of the time",
isText:!0,value:({mostly:e})=>El[e],render:e=>s(Ju,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>Ei(
e)?.node??"",render:e=>{let t=Ei(e);return t===void 0?null:s(I,{children:[s(pt,{...t})," ",s("small",{children:je(t.p99)})]})}}],
Ei=({nodes:e})=>e.toSorted((t,n)=>n.p99-t.p99)[0],Qu=(e,t)=>e.flatMap(n=>{let l=n.nodes.find(({node:o})=>o===t);return l===
void 0?[]:[{...n,...l,nodes:[]}]}),bs=({minutes:e,node:t})=>{let n=Re("messages",{minutes:e},Yu),l=t===void 0?Ri:Ri.filter(
({id:o})=>o!=="slowest");return s(He,{live:n,children:({messages:o,silent:i})=>s(I,{children:[s(tl,{caption:"Messages wi\\
th their response times",columns:l,rows:t===void 0?o:Qu(o,t),keyOf:({message:a,sworm:u,type:h})=>JSON.stringify([u,h,a]),
sort:"-p99",empty:\`No calls in the last \${Te(e,"minute")}\`}),i.length>0&&t===void 0?s("p",{class:"hint",children:["Witho\\
ut the calls of ",i.join(", "),", which sent no data"]}):null]})})},Ti=({minutes:e})=>s("section",{"aria-labelledby":"me\\
ssages",children:[s("header",{children:[s("h2",{id:"messages",children:"Messages"}),s(ol,{minutes:e})]}),s(bs,{minutes:e})]});var Zu="uplot",Xu="u-hz",ef="u-vt",tf="u-title",nf="u-wrap",lf="u-under",of="u-over",sf="u-axis",Mn="u-off",rf="u-select",
af="u-cursor-x",cf="u-cursor-y",uf="u-cursor-pt",ff="u-legend",df="u-live",pf="u-inline",mf="u-series",hf="u-marker",Mi="\\
u-label",_f="u-value",Ml="width",Al="height";var Ai="bottom",sl="left",Ss="right",Vs="#000",Li=Vs+"0",ks="mousemove",Pi="mousedown",xs="mouseup",Ci="mouseenter",Oi="\\
mouseleave",Ni="dblclick",gf="resize",yf="scroll",Di="change",vo="dppxchange",Is="--",dl=typeof window<"u",As=dl?document:
null,il=dl?window:null,vf=dl?navigator:null,ae,ho;function Ls(){let e=devicePixelRatio;ae!=e&&(ae=e,ho&&Cs(Di,ho,Ls),ho=
matchMedia(\`(min-resolution: \${ae-.001}dppx) and (max-resolution: \${ae+.001}dppx)\`),An(Di,ho,Ls),il.dispatchEvent(new CustomEvent(
vo)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function Ps(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function be(e,t,n){e.style[t]=n+"px"}function Dt(e,t,n,l){let o=As.createElement(e);return t!=null&&ht(o,
t),n?.insertBefore(o,l),o}function Et(e,t){return Dt("div",e,t)}var Fi=new WeakMap;function qt(e,t,n,l,o){let i="transla\\
te("+t+"px,"+n+"px)",a=Fi.get(e);i!=a&&(e.style.transform=i,Fi.set(e,i),t<0||n<0||t>l||n>o?ht(e,Mn):Ps(e,Mn))}var Hi=new WeakMap;
function $i(e,t,n){let l=t+n,o=Hi.get(e);l!=o&&(Hi.set(e,l),e.style.background=t,e.style.borderColor=n)}var Vi=new WeakMap;
function Ii(e,t,n,l){let o=t+""+n,i=Vi.get(e);o!=i&&(Vi.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0)}var Ws={passive:!0},wf={...Ws,capture:!0};function An(e,t,n,l){t.addEventListener(
e,n,l?wf:Ws)}function Cs(e,t,n,l){t.removeEventListener(e,n,Ws)}dl&&Ls();function Ft(e,t,n,l){let o;n=n||0,l=l||t.length-
1;let i=l<=2147483647;for(;l-n>1;)o=i?n+l>>1:_t((n+l)/2),t[o]<e?n=o:l=o;return e-t[n]<=t[l]-e?n:l}function ma(e){return(n,l,o)=>{
let i=-1,a=-1;for(let u=l;u<=o;u++)if(e(n[u])){i=u;break}for(let u=o;u>=l;u--)if(e(n[u])){a=u;break}return[i,a]}}var ha=e=>e!=
null,_a=e=>e!=null&&e>0,So=ma(ha),bf=ma(_a);function Sf(e,t,n,l=0,o=!1){let i=o?bf:So,a=o?_a:ha;[t,n]=i(e,t,n);let u=e[t],
h=e[t];if(t>-1)if(l==1)u=e[t],h=e[n];else if(l==-1)u=e[n],h=e[t];else for(let f=t;f<=n;f++){let y=e[f];a(y)&&(y<u?u=y:y>
h&&(h=y))}return[u??me,h??-me]}function ko(e,t,n,l){let o=Ui(e),i=Ui(t);e==t&&(o==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Zt:ga,u=o==1?_t:Tt,h=i==1?Tt:_t,f=u(a(Ve(e))),y=h(a(Ve(t))),g=al(n,f),p=al(n,y);return n==10&&(f<0&&(g=he(g,-f)),y<0&&(p=
he(p,-y))),l||n==2?(e=g*o,t=p*i):(e=ba(e,g),t=xo(t,p)),[e,t]}function zs(e,t,n,l){let o=ko(e,t,n,l);return e==0&&(o[0]=0),
t==0&&(o[1]=0),o}var Us=.1,Wi={mode:3,pad:Us},Pl={pad:0,soft:null,mode:0},kf={min:Pl,max:Pl};function wo(e,t,n,l){return Ro(
n)?zi(e,t,n):(Pl.pad=n,Pl.soft=l?0:null,Pl.mode=l?3:0,zi(e,t,kf))}function re(e,t){return e??t}function xf(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function zi(e,t,n){let l=n.min,o=n.max,i=re(l.pad,
0),a=re(o.pad,0),u=re(l.hard,-me),h=re(o.hard,me),f=re(l.soft,me),y=re(o.soft,-me),g=re(l.mode,0),p=re(o.mode,0),w=t-e,k=Zt(
w),M=lt(Ve(e),Ve(t)),O=Zt(M),D=Ve(O-k);(w<1e-24||D>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&f!=me&&(i=0),p==2&&y!=-me&&(a=
0)));let S=w||M||1e3,F=Zt(S),T=al(10,_t(F)),G=S*(w==0?e==0?.1:1:i),L=he(ba(e-G,T/10),24),Y=e>=f&&(g==1||g==3&&L<=f||g==2&&
L>=f)?f:me,q=lt(u,L<Y&&e>=Y?Y:Ht(Y,L)),Q=S*(w==0?t==0?.1:1:a),z=he(xo(t+Q,T/10),24),E=t<=y&&(p==1||p==3&&z>=y||p==2&&z<=
y)?y:-me,Z=Ht(h,z>E&&t<=E?E:lt(E,z));return q==Z&&q==0&&(Z=100),[q,Z]}var Rf=new Intl.NumberFormat(dl?vf.language:"en-US"),
Bs=e=>Rf.format(e),gt=Math,yo=gt.PI,Ve=gt.abs,_t=gt.floor,$e=gt.round,Tt=gt.ceil,Ht=gt.min,lt=gt.max,al=gt.pow,Ui=gt.sign,
Zt=gt.log10,ga=gt.log2,Ef=(e,t=1)=>gt.sinh(e)*t,Rs=(e,t=1)=>gt.asinh(e/t),me=1/0;function Bi(e){return(Zt((e^e>>31)-(e>>
31))|0)+1}function Os(e,t,n){return Ht(lt(e,t),n)}function ya(e){return typeof e=="function"}function ne(e){return ya(e)?
e:()=>e}var Tf=()=>{},va=e=>e,wa=(e,t)=>t,Mf=e=>null,Gi=e=>!0,qi=(e,t)=>e==t,Af=/\\.\\d*?(?=9{6,}|0{6,})/gm,Ln=e=>{if(ka(e)||
dn.has(e))return e;let t=\`\${e}\`,n=t.match(Af);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,i]=t.
split("e");return+\`\${Ln(o)}e\${i}\`}return he(e,l)};function En(e,t){return Ln(he(Ln(e/t))*t)}function xo(e,t){return Ln(Tt(
Ln(e/t))*t)}function ba(e,t){return Ln(_t(Ln(e/t))*t)}function he(e,t=0){if(ka(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);
return $e(l)/n}var dn=new Map;function Sa(e){return((""+e).split(".")[1]||"").length}function Ol(e,t,n,l){let o=[],i=l.map(
Sa);for(let a=t;a<n;a++){let u=Ve(a),h=he(al(e,a),u);for(let f=0;f<l.length;f++){let y=e==10?+\`\${l[f]}e\${a}\`:l[f]*h,g=(a>=
0?0:u)+(a>=i[f]?0:i[f]),p=e==10?y:he(y,g);o.push(p),dn.set(p,g)}}return o}var Cl={},Gs=[],cl=[null,null],fn=Array.isArray,
ka=Number.isInteger,Lf=e=>e===void 0;function ji(e){return typeof e=="string"}function Ro(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Pf(e){return e!=null&&typeof e=="object"}var Cf=Object.getPrototypeOf(
Uint8Array),xa="__proto__";function ul(e,t=Ro){let n;if(fn(e)){let l=e.find(o=>o!=null);if(fn(l)||t(l)){n=Array(e.length);
for(let o=0;o<e.length;o++)n[o]=ul(e[o],t)}else n=e.slice()}else if(e instanceof Cf)n=e.slice();else if(t(e)){n={};for(let l in e)
l!=xa&&(n[l]=ul(e[l],t))}else n=e;return n}function Ne(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)
o!=xa&&(Ro(e[o])?Ne(e[o],ul(l[o])):e[o]=ul(l[o]))}return e}var Of=0,Nf=1,Df=2;function Ff(e,t,n){for(let l=0,o,i=-1;l<t.
length;l++){let a=t[l];if(a>i){for(o=a-1;o>=0&&e[o]==null;)e[o--]=null;for(o=a+1;o<n&&e[o]==null;)e[i=o++]=null}}}function Hf(e,t){
if(If(e)){let a=e[0].slice();for(let u=1;u<e.length;u++)a.push(...e[u].slice(1));return Wf(a[0])||(a=Vf(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let h=e[a][0],f=h.length;for(let y=0;y<f;y++)n.add(h[y])}let l=[Array.from(n).sort((a,u)=>a-
u)],o=l[0].length,i=new Map;for(let a=0;a<o;a++)i.set(l[0][a],a);for(let a=0;a<e.length;a++){let u=e[a],h=u[0];for(let f=1;f<
u.length;f++){let y=u[f],g=Array(o).fill(void 0),p=t?t[a][f]:Nf,w=[];for(let k=0;k<y.length;k++){let M=y[k],O=i.get(h[k]);
M===null?p!=Of&&(g[O]=M,p==Df&&w.push(O)):g[O]=M}Ff(g,w,o),l.push(g)}}return l}var $f=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Vf(e){let t=e[0],n=t.length,l=Array(n);for(let i=0;i<l.length;i++)l[i]=i;l.sort(
(i,a)=>t[i]-t[a]);let o=[];for(let i=0;i<e.length;i++){let a=e[i],u=Array(n);for(let h=0;h<n;h++)u[h]=a[l[h]];o.push(u)}
return o}function If(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=
t){for(let i=0;i<n;i++)if(o[i]!=t[i])return!1}}return!0}function Wf(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-
1;for(;l<=o&&e[l]==null;)l++;for(;o>=l&&e[o]==null;)o--;if(o<=l)return!0;let i=lt(1,_t((o-l+1)/t));for(let a=e[l],u=l+i;u<=
o;u+=i){let h=e[u];if(h!=null){if(h<=a)return!1;a=h}}return!0}var Ra=["January","February","March","April","May","June",
"July","August","September","October","November","December"],Ea=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function Ta(e){return e.slice(0,3)}var zf=Ea.map(Ta),Uf=Ra.map(Ta),Bf={MMMM:Ra,MMM:Uf,WWWW:Ea,WWW:zf};function Tl(e){
return(e<10?"0":"")+e}function Gf(e){return(e<10?"00":e<100?"0":"")+e}var qf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Tl(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Tl(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Tl(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Tl(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Tl(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>Gf(e.getMilliseconds())};function qs(e,t){t=t||Bf;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;for(;o=l.exec(
e);)n.push(o[0][0]=="{"?qf[o[1]]:o[0]);return i=>{let a="";for(let u=0;u<n.length;u++)a+=typeof n[u]=="string"?n[u]:n[u](
i,t);return a}}var jf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function Kf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==jf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var Ma=e=>e%1==0,bo=[1,2,2.5,5],Yf=Ol(10,-32,0,bo),Aa=Ol(10,0,32,bo),Jf=Aa.filter(Ma),Tn=Yf.concat(
Aa),js=\`
\`,La="{YYYY}",Ki=js+La,Pa="{M}/{D}",Ll=js+Pa,_o=Ll+"/{YY}",Ca="{aa}",Qf="{h}:{mm}",rl=Qf+Ca,Yi=js+rl,Ji=":{ss}",ue=null;
function Oa(e){let t=e*1e3,n=t*60,l=n*60,o=l*24,i=o*30,a=o*365,h=(e==1?Ol(10,0,3,bo).filter(Ma):Ol(10,-3,0,bo)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,l,l*2,l*3,l*4,l*6,l*8,l*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,i,i*2,i*
3,i*4,i*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),f=[[a,La,ue,ue,ue,ue,ue,ue,1],[o*28,"{MMM}",Ki,ue,ue,ue,ue,ue,1],[o,Pa,Ki,ue,
ue,ue,ue,ue,1],[l,"{h}"+Ca,_o,ue,Ll,ue,ue,ue,1],[n,rl,_o,ue,Ll,ue,ue,ue,1],[t,Ji,_o+" "+rl,ue,Ll+" "+rl,ue,Yi,ue,1],[e,Ji+
".{fff}",_o+" "+rl,ue,Ll+" "+rl,ue,Yi,ue,1]];function y(g){return(p,w,k,M,O,D)=>{let S=[],F=O>=a,T=O>=i&&O<a,G=g(k),L=he(
G*e,3),Y=Es(G.getFullYear(),F?0:G.getMonth(),T||F?1:G.getDate()),q=he(Y*e,3);if(T||F){let Q=T?O/i:0,z=F?O/a:0,E=L==q?L:he(
Es(Y.getFullYear()+z,Y.getMonth()+Q,1)*e,3),Z=new Date($e(E/e)),H=Z.getFullYear(),j=Z.getMonth();for(let U=0;E<=M;U++){let le=Es(
H+z*U,j+Q*U,1),W=le-g(he(le*e,3));E=he((+le+W)*e,3),E<=M&&S.push(E)}}else{let Q=O>=o?o:O,z=_t(k)-_t(L),E=q+z+xo(L-q,Q);S.
push(E);let Z=g(E),H=Z.getHours()+Z.getMinutes()/n+Z.getSeconds()/l,j=O/l,U=p.axes[w]._space,le=D/U;for(;E=he(E+O,e==1?0:
3),!(E>M);)if(j>1){let W=_t(he(H+j,6))%24,oe=g(E).getHours()-W;oe>1&&(oe=-1),E-=oe*l,H=(H+j)%24;let de=S[S.length-1];he(
(E-de)/O,3)*le>=.7&&S.push(E)}else S.push(E)}return S}}return[h,f,y]}var[Zf,Xf,ed]=Oa(1),[td,nd,ld]=Oa(.001);Ol(2,-53,53,
[1]);function Qi(e,t){return e.map(n=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Zi(e,t){return(n,l,o,i,a)=>{
let u=t.find(k=>a>=k[0])||t[t.length-1],h,f,y,g,p,w;return l.map(k=>{let M=e(k),O=M.getFullYear(),D=M.getMonth(),S=M.getDate(),
F=M.getHours(),T=M.getMinutes(),G=M.getSeconds(),L=O!=h&&u[2]||D!=f&&u[3]||S!=y&&u[4]||F!=g&&u[5]||T!=p&&u[6]||G!=w&&u[7]||
u[1];return h=O,f=D,y=S,g=F,p=T,w=G,L(M)})}}function od(e,t){let n=qs(t);return(l,o,i,a,u)=>o.map(h=>n(e(h)))}function Es(e,t,n){
return new Date(e,t,n)}function Xi(e,t){return t(e)}var sd="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function ea(e,t){return(n,l,o,i)=>i==
null?Is:t(e(l))}function rd(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function id(e,t){return e.series[t].fill(e,t)}var ad={show:!0,live:!0,isolate:!1,mount:Tf,markers:{show:!0,width:2,stroke:rd,
fill:id,dash:"solid"},idx:null,idxs:null,values:[]};function cd(e,t){let n=e.cursor.points,l=Et(),o=n.size(e,t);be(l,Ml,
o),be(l,Al,o);let i=o/-2;be(l,"marginLeft",i),be(l,"marginTop",i);let a=n.width(e,t,o);return a&&be(l,"borderWidth",a),l}
function ud(e,t){let n=e.series[t].points;return n._fill||n._stroke}function fd(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function dd(e,t){return e.series[t].points.size}var Ts=[0,0];function pd(e,t,n){return Ts[0]=t,Ts[1]=n,Ts}function go(e,t,n,l=!0){
return o=>{o.button==0&&(!l||o.target==t)&&n(o)}}function Ms(e,t,n,l=!0){return o=>{(!l||o.target==t)&&n(o)}}var md={show:!0,
x:!0,y:!0,lock:!1,move:pd,points:{one:!1,show:cd,size:dd,width:0,stroke:fd,fill:ud},bind:{mousedown:go,mouseup:go,click:go,
dblclick:go,mousemove:Ms,mouseleave:Ms,mouseenter:Ms},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Na={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Ks=Ne({},Na,
{filter:wa}),Da=Ne({},Ks,{size:10}),Fa=Ne({},Na,{show:!1}),Ys='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Ha="bold "+Ys,$a=1.5,ta={show:!0,scale:"x",stroke:Vs,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ha,
side:2,grid:Ks,ticks:Da,border:Fa,font:Ys,lineGap:$a,rotate:0},hd="Value",_d="Time",na={show:!0,scale:"x",auto:!1,sorted:1,
min:me,max:-me,idxs:[]};function gd(e,t,n,l,o){return t.map(i=>i==null?"":Bs(i))}function yd(e,t,n,l,o,i,a){let u=[],h=dn.
get(o)||0;n=a?n:he(xo(n,o),h);for(let f=n;f<=l;f=he(f+o,h))u.push(Object.is(f,-0)?0:f);return u}function Ns(e,t,n,l,o,i,a){
let u=[],h=e.scales[e.axes[t].scale].log,f=h==10?Zt:ga,y=_t(f(n));o=al(h,y),h==10&&(o=Tn[Ft(o,Tn)]);let g=n,p=o*h;h==10&&
(p=Tn[Ft(p,Tn)]);do u.push(g),g=g+o,h==10&&!dn.has(g)&&(g=he(g,dn.get(o))),g>=p&&(o=g,p=o*h,h==10&&(p=Tn[Ft(p,Tn)]));while(g<=
l);return u}function vd(e,t,n,l,o,i,a){let h=e.scales[e.axes[t].scale].asinh,f=l>h?Ns(e,t,lt(h,n),l,o):[h],y=l>=0&&n<=0?
[0]:[];return(n<-h?Ns(e,t,lt(h,-l),-n,o):[h]).reverse().map(p=>-p).concat(y,f)}var Va=/./,wd=/[12357]/,bd=/[125]/,la=/1/,
Ds=(e,t,n,l)=>e.map((o,i)=>t==4&&o==0||i%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function Sd(e,t,n,l,o){let i=e.
axes[n],a=i.scale,u=e.scales[a],h=e.valToPos,f=i._space,y=h(10,a),g=h(9,a)-y>=f?Va:h(7,a)-y>=f?wd:h(5,a)-y>=f?bd:la;if(g==
la){let p=Ve(h(1,a)-y);if(p<f)return Ds(t.slice().reverse(),u.distr,g,Tt(f/p)).reverse()}return Ds(t,u.distr,g,1)}function kd(e,t,n,l,o){
let i=e.axes[n],a=i.scale,u=i._space,h=e.valToPos,f=Ve(h(1,a)-h(2,a));return f<u?Ds(t.slice().reverse(),3,Va,Tt(u/f)).reverse():
t}function xd(e,t,n,l){return l==null?Is:t==null?"":Bs(t)}var oa={show:!0,scale:"y",stroke:Vs,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Ha,side:3,grid:Ks,ticks:Da,border:Fa,font:Ys,lineGap:$a,rotate:0};function Rd(e,t){let n=3+
(e||1)*2;return he(n*t,3)}function Ed(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],i=e.valToPos(o[l[0]],n,!0),a=e.valToPos(
o[l[1]],n,!0),u=Ve(a-i),h=e.series[t],f=u/(h.points.space*ae);return l[1]-l[0]<=f}var sa={scale:null,auto:!0,sorted:0,min:me,
max:-me},Ia=(e,t,n,l,o)=>o,ra={show:!0,auto:!0,sorted:0,gaps:Ia,alpha:1,facets:[Ne({},sa,{scale:"x"}),Ne({},sa,{scale:"y"})]},
ia={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Ia,alpha:1,points:{show:Ed,filter:null},values:null,min:me,max:-me,
idxs:[],path:null,clip:null};function Td(e,t,n,l,o){return n/10}var Wa={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Md=Ne({},Wa,{time:!1,ori:1}),aa={};function za(e,t){let n=aa[e];return n||(n={key:e,plots:[],sub(l){
n.plots.push(l)},unsub(l){n.plots=n.plots.filter(o=>o!=l)},pub(l,o,i,a,u,h,f){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
o&&n.plots[y].pub(l,o,i,a,u,h,f)}},e!=null&&(aa[e]=n)),n}var fl=1,Fs=2;function Pn(e,t,n){let l=e.mode,o=e.series[t],i=l==
2?e._data[t]:e._data,a=e.scales,u=e.bbox,h=i[0],f=l==2?i[1]:i[t],y=l==2?a[o.facets[0].scale]:a[e.series[0].scale],g=l==2?
a[o.facets[1].scale]:a[o.scale],p=u.left,w=u.top,k=u.width,M=u.height,O=e.valToPosH,D=e.valToPosV;return y.ori==0?n(o,h,
f,y,g,O,D,p,w,k,M,To,pl,Ao,Ba,qa):n(o,h,f,y,g,D,O,w,p,M,k,Mo,ml,Zs,Ga,ja)}function Js(e,t){let n=0,l=0,o=re(e.bands,Gs);
for(let i=0;i<o.length;i++){let a=o[i];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?l|=1:l|=2)}return[n,l==1?-1:l==2?
1:l==3?2:0]}function Ad(e,t,n,l,o){let i=e.mode,a=e.series[t],u=i==2?a.facets[1].scale:a.scale,h=e.scales[u];return o==-1?
h.min:o==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Xt(e,t,n,l,o,i){return Pn(e,t,(a,u,h,f,y,g,p,w,k,M,O)=>{let D=a.
pxRound,S=f.dir*(f.ori==0?1:-1),F=f.ori==0?pl:ml,T,G;S==1?(T=n,G=l):(T=l,G=n);let L=D(g(u[T],f,M,w)),Y=D(p(h[T],y,O,k)),
q=D(g(u[G],f,M,w)),Q=D(p(i==1?y.max:y.min,y,O,k)),z=new Path2D(o);return F(z,q,Q),F(z,L,Q),F(z,L,Y),z})}function Eo(e,t,n,l,o,i){
let a=null;if(e.length>0){a=new Path2D;let u=t==0?Ao:Zs,h=n;for(let g=0;g<e.length;g++){let p=e[g];if(p[1]>p[0]){let w=p[0]-
h;w>0&&u(a,h,l,w,l+i),h=p[1]}}let f=n+o-h,y=10;f>0&&u(a,h,l-y/2,f,l+i+y)}return a}function Ld(e,t,n){let l=e[e.length-1];
l&&l[0]==t?l[1]=n:e.push([t,n])}function Qs(e,t,n,l,o,i,a){let u=[],h=e.length;for(let f=o==1?n:l;f>=n&&f<=l;f+=o)if(t[f]===
null){let g=f,p=f;if(o==1)for(;++f<=l&&t[f]===null;)p=f;else for(;--f>=n&&t[f]===null;)p=f;let w=i(e[g]),k=p==g?w:i(e[p]),
M=g-o;w=a<=0&&M>=0&&M<h?i(e[M]):w;let D=p+o;k=a>=0&&D>=0&&D<h?i(e[D]):k,k>=w&&u.push([w,k])}return u}function ca(e){return e==
0?va:e==1?$e:t=>En(t,e)}function Ua(e){let t=e==0?To:Mo,n=e==0?(o,i,a,u,h,f)=>{o.arcTo(i,a,u,h,f)}:(o,i,a,u,h,f)=>{o.arcTo(
a,i,h,u,f)},l=e==0?(o,i,a,u,h)=>{o.rect(i,a,u,h)}:(o,i,a,u,h)=>{o.rect(a,i,h,u)};return(o,i,a,u,h,f=0,y=0)=>{f==0&&y==0?
l(o,i,a,u,h):(f=Ht(f,u/2,h/2),y=Ht(y,u/2,h/2),t(o,i+f,a),n(o,i+u,a,i+u,a+h,f),n(o,i+u,a+h,i,a+h,y),n(o,i,a+h,i,a,y),n(o,
i,a,i+u,a,f),o.closePath())}}var To=(e,t,n)=>{e.moveTo(t,n)},Mo=(e,t,n)=>{e.moveTo(n,t)},pl=(e,t,n)=>{e.lineTo(t,n)},ml=(e,t,n)=>{
e.lineTo(n,t)},Ao=Ua(0),Zs=Ua(1),Ba=(e,t,n,l,o,i)=>{e.arc(t,n,l,o,i)},Ga=(e,t,n,l,o,i)=>{e.arc(n,t,l,o,i)},qa=(e,t,n,l,o,i,a)=>{
e.bezierCurveTo(t,n,l,o,i,a)},ja=(e,t,n,l,o,i,a)=>{e.bezierCurveTo(n,t,o,l,a,i)};function Ka(e){return(t,n,l,o,i)=>Pn(t,
n,(a,u,h,f,y,g,p,w,k,M,O)=>{let{pxRound:D,points:S}=a,F,T;f.ori==0?(F=To,T=Ba):(F=Mo,T=Ga);let G=he(S.width*ae,3),L=(S.size-
S.width)/2*ae,Y=he(L*2,3),q=new Path2D,Q=new Path2D,{left:z,top:E,width:Z,height:H}=t.bbox;Ao(Q,z-Y,E-Y,Z+Y*2,H+Y*2);let j=U=>{
if(h[U]!=null){let le=D(g(u[U],f,M,w)),W=D(p(h[U],y,O,k));F(q,le+L,W),T(q,le,W,L,0,yo*2)}};if(i)i.forEach(j);else for(let U=l;U<=
o;U++)j(U);return{stroke:G>0?q:null,fill:q,clip:Q,flags:fl|Fs}})}function Ya(e){return(t,n,l,o,i,a)=>{l!=o&&(i!=l&&a!=l&&
e(t,n,l),i!=o&&a!=o&&e(t,n,o),e(t,n,a))}}var Pd=Ya(pl),Cd=Ya(ml);function Ja(e){let t=re(e?.alignGaps,0);return(n,l,o,i)=>Pn(
n,l,(a,u,h,f,y,g,p,w,k,M,O)=>{[o,i]=So(h,o,i);let D=a.pxRound,S=H=>D(g(H,f,M,w)),F=H=>D(p(H,y,O,k)),T,G;f.ori==0?(T=pl,G=
Pd):(T=ml,G=Cd);let L=f.dir*(f.ori==0?1:-1),Y={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:fl},q=Y.stroke,
Q=!1;if(i-o>=M*4){let H=$=>n.posToVal($,f.key,!0),j=null,U=null,le,W,ot,Se=S(u[L==1?o:i]),oe=S(u[o]),de=S(u[i]),X=H(L==1?
oe+1:de-1);for(let $=L==1?o:i;$>=o&&$<=i;$+=L){let De=u[$],ke=(L==1?De<X:De>X)?Se:S(De),ce=h[$];ke==Se?ce!=null?(W=ce,j==
null?(T(q,ke,F(W)),le=j=U=W):W<j?j=W:W>U&&(U=W)):ce===null&&(Q=!0):(j!=null&&G(q,Se,F(j),F(U),F(le),F(W)),ce!=null?(W=ce,
T(q,ke,F(W)),j=U=le=W):(j=U=null,ce===null&&(Q=!0)),Se=ke,X=H(Se+L))}j!=null&&j!=U&&ot!=Se&&G(q,Se,F(j),F(U),F(le),F(W))}else
for(let H=L==1?o:i;H>=o&&H<=i;H+=L){let j=h[H];j===null?Q=!0:j!=null&&T(q,S(u[H]),F(j))}let[E,Z]=Js(n,l);if(a.fill!=null||
E!=0){let H=Y.fill=new Path2D(q),j=a.fillTo(n,l,a.min,a.max,E),U=F(j),le=S(u[o]),W=S(u[i]);L==-1&&([W,le]=[le,W]),T(H,W,
U),T(H,le,U)}if(!a.spanGaps){let H=[];Q&&H.push(...Qs(u,h,o,i,L,S,t)),Y.gaps=H=a.gaps(n,l,o,i,H),Y.clip=Eo(H,f.ori,w,k,M,
O)}return Z!=0&&(Y.band=Z==2?[Xt(n,l,o,i,q,-1),Xt(n,l,o,i,q,1)]:Xt(n,l,o,i,q,Z)),Y})}function Od(e){let t=re(e.align,1),
n=re(e.ascDesc,!1),l=re(e.alignGaps,0),o=re(e.extend,!1);return(i,a,u,h)=>Pn(i,a,(f,y,g,p,w,k,M,O,D,S,F)=>{[u,h]=So(g,u,
h);let T=f.pxRound,{left:G,width:L}=i.bbox,Y=oe=>T(k(oe,p,S,O)),q=oe=>T(M(oe,w,F,D)),Q=p.ori==0?pl:ml,z={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:fl},E=z.stroke,Z=p.dir*(p.ori==0?1:-1),H=q(g[Z==1?u:h]),j=Y(y[Z==1?u:h]),U=j,
le=j;o&&t==-1&&(le=G,Q(E,le,H)),Q(E,j,H);for(let oe=Z==1?u:h;oe>=u&&oe<=h;oe+=Z){let de=g[oe];if(de==null)continue;let X=Y(
y[oe]),$=q(de);t==1?Q(E,X,H):Q(E,U,$),Q(E,X,$),H=$,U=X}let W=U;o&&t==1&&(W=G+L,Q(E,W,H));let[ot,Se]=Js(i,a);if(f.fill!=null||
ot!=0){let oe=z.fill=new Path2D(E),de=f.fillTo(i,a,f.min,f.max,ot),X=q(de);Q(oe,W,X),Q(oe,le,X)}if(!f.spanGaps){let oe=[];
oe.push(...Qs(y,g,u,h,Z,Y,l));let de=f.width*ae/2,X=n||t==1?de:-de,$=n||t==-1?-de:de;oe.forEach(De=>{De[0]+=X,De[1]+=$}),
z.gaps=oe=f.gaps(i,a,u,h,oe),z.clip=Eo(oe,p.ori,O,D,S,F)}return Se!=0&&(z.band=Se==2?[Xt(i,a,u,h,E,-1),Xt(i,a,u,h,E,1)]:
Xt(i,a,u,h,E,Se)),z})}function ua(e,t,n,l,o,i,a=me){if(e.length>1){let u=null;for(let h=0,f=1/0;h<e.length;h++)if(t[h]!==
void 0){if(u!=null){let y=Ve(e[h]-e[u]);y<f&&(f=y,a=Ve(n(e[h],l,o,i)-n(e[u],l,o,i)))}u=h}}return a}function Nd(e){e=e||Cl;
let t=re(e.size,[.6,me,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let i=ne(o),a=1-
t[0],u=re(t[1],me),h=re(t[2],1),f=re(e.disp,Cl),y=re(e.each,w=>{}),{fill:g,stroke:p}=f;return(w,k,M,O)=>Pn(w,k,(D,S,F,T,G,L,Y,q,Q,z,E)=>{
let Z=D.pxRound,H=n,j=l*ae,U=u*ae,le=h*ae,W,ot;T.ori==0?[W,ot]=i(w,k):[ot,W]=i(w,k);let Se=T.dir*(T.ori==0?1:-1),oe=T.ori==
0?Ao:Zs,de=T.ori==0?y:(C,_e,Fe,Dn,hn,Vt,_n)=>{y(C,_e,Fe,hn,Dn,_n,Vt)},X=re(w.bands,Gs).find(C=>C.series[0]==k),$=X!=null?
X.dir:0,De=D.fillTo(w,k,D.min,D.max,$),Ze=Z(Y(De,G,E,Q)),ke,ce,Mt,it=z,Ee=Z(D.width*ae),$t=!1,jt=null,yt=null,nn=null,Cn=null;
g!=null&&(Ee==0||p!=null)&&($t=!0,jt=g.values(w,k,M,O),yt=new Map,new Set(jt).forEach(C=>{C!=null&&yt.set(C,new Path2D)}),
Ee>0&&(nn=p.values(w,k,M,O),Cn=new Map,new Set(nn).forEach(C=>{C!=null&&Cn.set(C,new Path2D)})));let{x0:On,size:hl}=f;if(On!=
null&&hl!=null){H=1,S=On.values(w,k,M,O),On.unit==2&&(S=S.map(Fe=>w.posToVal(q+Fe*z,T.key,!0)));let C=hl.values(w,k,M,O);
hl.unit==2?ce=C[0]*z:ce=L(C[0],T,z,q)-L(0,T,z,q),it=ua(S,F,L,T,z,q,it),Mt=it-ce+j}else it=ua(S,F,L,T,z,q,it),Mt=it*a+j,ce=
it-Mt;Mt<1&&(Mt=0),Ee>=ce/2&&(Ee=0),Mt<5&&(Z=va);let Hl=Mt>0,pn=it-Mt-(Hl?Ee:0);ce=Z(Os(pn,le,U)),ke=(H==0?ce/2:H==Se?0:
ce)-H*Se*((H==0?j/2:0)+(Hl?Ee/2:0));let Xe={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Nn=$t?null:new Path2D,
Kt=null;if(X!=null)Kt=w.data[X.series[1]];else{let{y0:C,y1:_e}=f;C!=null&&_e!=null&&(F=_e.values(w,k,M,O),Kt=C.values(w,
k,M,O))}let mn=W*ce,J=ot*ce;for(let C=Se==1?M:O;C>=M&&C<=O;C+=Se){let _e=F[C];if(_e==null)continue;if(Kt!=null){let st=Kt[C]??
0;if(_e-st==0)continue;Ze=Y(st,G,E,Q)}let Fe=T.distr!=2||f!=null?S[C]:C,Dn=L(Fe,T,z,q),hn=Y(re(_e,De),G,E,Q),Vt=Z(Dn-ke),
_n=Z(lt(hn,Ze)),at=Z(Ht(hn,Ze)),vt=_n-at;if(_e!=null){let st=_e<0?J:mn,At=_e<0?mn:J;$t?(Ee>0&&nn[C]!=null&&oe(Cn.get(nn[C]),
Vt,at+_t(Ee/2),ce,lt(0,vt-Ee),st,At),jt[C]!=null&&oe(yt.get(jt[C]),Vt,at+_t(Ee/2),ce,lt(0,vt-Ee),st,At)):oe(Nn,Vt,at+_t(
Ee/2),ce,lt(0,vt-Ee),st,At),de(w,k,C,Vt-Ee/2,at,ce+Ee,vt)}}return Ee>0?Xe.stroke=$t?Cn:Nn:$t||(Xe._fill=D.width==0?D._fill:
D._stroke??D._fill,Xe.width=0),Xe.fill=$t?yt:Nn,Xe})}function Dd(e,t){let n=re(t?.alignGaps,0);return(l,o,i,a)=>Pn(l,o,(u,h,f,y,g,p,w,k,M,O,D)=>{
[i,a]=So(f,i,a);let S=u.pxRound,F=W=>S(p(W,y,O,k)),T=W=>S(w(W,g,D,M)),G,L,Y;y.ori==0?(G=To,Y=pl,L=qa):(G=Mo,Y=ml,L=ja);let q=y.
dir*(y.ori==0?1:-1),Q=F(h[q==1?i:a]),z=Q,E=[],Z=[];for(let W=q==1?i:a;W>=i&&W<=a;W+=q)if(f[W]!=null){let Se=h[W],oe=F(Se);
E.push(z=oe),Z.push(T(f[W]))}let H={stroke:e(E,Z,G,Y,L,S),fill:null,clip:null,band:null,gaps:null,flags:fl},j=H.stroke,[
U,le]=Js(l,o);if(u.fill!=null||U!=0){let W=H.fill=new Path2D(j),ot=u.fillTo(l,o,u.min,u.max,U),Se=T(ot);Y(W,z,Se),Y(W,Q,
Se)}if(!u.spanGaps){let W=[];W.push(...Qs(h,f,i,a,q,F,n)),H.gaps=W=u.gaps(l,o,i,a,W),H.clip=Eo(W,y.ori,k,M,O,D)}return le!=
0&&(H.band=le==2?[Xt(l,o,i,a,j,-1),Xt(l,o,i,a,j,1)]:Xt(l,o,i,a,j,le)),H})}function Fd(e){return Dd(Hd,e)}function Hd(e,t,n,l,o,i){
let a=e.length;if(a<2)return null;let u=new Path2D;if(n(u,e[0],t[0]),a==2)l(u,e[1],t[1]);else{let h=Array(a),f=Array(a-1),
y=Array(a-1),g=Array(a-1);for(let p=0;p<a-1;p++)y[p]=t[p+1]-t[p],g[p]=e[p+1]-e[p],f[p]=y[p]/g[p];h[0]=f[0];for(let p=1;p<
a-1;p++)f[p]===0||f[p-1]===0||f[p-1]>0!=f[p]>0?h[p]=0:(h[p]=3*(g[p-1]+g[p])/((2*g[p]+g[p-1])/f[p-1]+(g[p]+2*g[p-1])/f[p]),
isFinite(h[p])||(h[p]=0));h[a-1]=f[a-2];for(let p=0;p<a-1;p++)o(u,e[p]+g[p]/3,t[p]+h[p]*g[p]/3,e[p+1]-g[p]/3,t[p+1]-h[p+
1]*g[p]/3,e[p+1],t[p+1])}return u}var Hs=new Set;function fa(){for(let e of Hs)e.syncRect(!0)}dl&&(An(gf,il,fa),An(yf,il,
fa,!0),An(vo,il,()=>{Je.pxRatio=ae}));var $d=Ja(),Vd=Ka();function da(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((i,a)=>$s(i,a,t,n))}function Id(e,t){return e.map((n,l)=>l==0?{}:Ne({},t,n))}function $s(e,t,n,l){
return Ne({},t==0?n:l,e)}function Qa(e,t,n){return t==null?cl:[t,n]}var Wd=Qa;function zd(e,t,n){return t==null?cl:wo(t,
n,Us,!0)}function Za(e,t,n,l){return t==null?cl:ko(t,n,e.scales[l].log,!1)}var Ud=Za;function Xa(e,t,n,l){return t==null?
cl:zs(t,n,e.scales[l].log,!1)}var Bd=Xa;function Gd(e,t,n,l,o){let i=lt(Bi(e),Bi(t)),a=t-e,u=Ft(o/l*a,n);do{let h=n[u],f=l*
h/a;if(f>=o&&i+(h<5?dn.get(h):0)<=17)return[h,f]}while(++u<n.length);return[0,0]}function pa(e){let t,n;return e=e.replace(
/(\\d+)px/,(l,o)=>(t=$e((n=+o)*ae))+"px"),[e,t,n]}function qd(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=he(t[2]*ae,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Je(e,t,n){let l={mode:re(e.mode,1)},o=l.mode;function i(r,c,d,m){
let _=c.valToPct(r);return m+d*(c.dir==-1?1-_:_)}function a(r,c,d,m){let _=c.valToPct(r);return m+d*(c.dir==-1?_:1-_)}function u(r,c,d,m){
return c.ori==0?i(r,c,d,m):a(r,c,d,m)}l.valToPosH=i,l.valToPosV=a;let h=!1;l.status=0;let f=l.root=Et(Zu);if(e.id!=null&&
(f.id=e.id),ht(f,e.class),e.title){let r=Et(tf,f);r.textContent=e.title}let y=Dt("canvas"),g=l.ctx=y.getContext("2d"),p=Et(
nf,f);An("click",p,r=>{r.target===k&&(ge!=qn||xe!=jn)&&Ye.click(l,r)},!0);let w=l.under=Et(lf,p);p.appendChild(y);let k=l.
over=Et(of,p);e=ul(e);let M=+re(e.pxAlign,1),O=ca(M);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(l,e)||e)});let D=e.ms||
.001,S=l.series=o==1?da(e.series||[],na,ia,!1):Id(e.series||[null],ra),F=l.axes=da(e.axes||[],ta,oa,!0),T=l.scales={},G=l.
bands=e.bands||[];G.forEach(r=>{r.fill=ne(r.fill||null),r.dir=re(r.dir,-1)});let L=o==2?S[1].facets[0].scale:S[0].scale,
Y={axes:Dc,series:Lc},q=(e.drawOrder||["axes","series"]).map(r=>Y[r]);function Q(r){let c=r.distr==3?d=>Zt(d>0?d:r.clamp(
l,d,r.min,r.max,r.key)):r.distr==4?d=>Rs(d,r.asinh):r.distr==100?d=>r.fwd(d):d=>d;return d=>{let m=c(d),{_min:_,_max:v}=r,
b=v-_;return(m-_)/b}}function z(r){let c=T[r];if(c==null){let d=(e.scales||Cl)[r]||Cl;if(d.from!=null){z(d.from);let m=Ne(
{},T[d.from],d,{key:r});m.valToPct=Q(m),T[r]=m}else{c=T[r]=Ne({},r==L?Wa:Md,d),c.key=r;let m=c.time,_=c.range,v=fn(_);if((r!=
L||o==2&&!m)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?Wi:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?Wi:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&Ro(_))){let b=_;_=(x,R,A)=>R==null?cl:wo(R,A,b)}c.range=ne(_||(m?Wd:r==L?c.distr==3?Ud:c.
distr==4?Bd:Qa:c.distr==3?Za:c.distr==4?Xa:zd)),c.auto=ne(v?!1:c.auto),c.clamp=ne(c.clamp||Td),c._min=c._max=null,c.valToPct=
Q(c)}}}z("x"),z("y"),o==1&&S.forEach(r=>{z(r.scale)}),F.forEach(r=>{z(r.scale)});for(let r in e.scales)z(r);let E=T[L],Z=E.
distr,H,j;E.ori==0?(ht(f,Xu),H=i,j=a):(ht(f,ef),H=a,j=i);let U={};for(let r in T){let c=T[r];(c.min!=null||c.max!=null)&&
(U[r]={min:c.min,max:c.max},c.min=c.max=null)}let le=e.tzDate||(r=>new Date($e(r/D))),W=e.fmtDate||qs,ot=D==1?ed(le):ld(
le),Se=Zi(le,Qi(D==1?Xf:nd,W)),oe=ea(le,Xi(sd,W)),de=[],X=l.legend=Ne({},ad,e.legend),$=l.cursor=Ne({},md,{drag:{y:o==2}},
e.cursor),De=X.show,Ze=$.show,ke=X.markers;X.idxs=de,ke.width=ne(ke.width),ke.dash=ne(ke.dash),ke.stroke=ne(ke.stroke),ke.
fill=ne(ke.fill);let ce,Mt,it,Ee=[],$t=[],jt,yt=!1,nn={};if(X.live){let r=S[1]?S[1].values:null;yt=r!=null,jt=yt?r(l,1,0):
{_:0};for(let c in jt)nn[c]=Is}if(De)if(ce=Dt("table",ff,f),it=Dt("tbody",null,ce),X.mount(l,ce),yt){Mt=Dt("thead",null,
ce,it);let r=Dt("tr",null,Mt);Dt("th",null,r);for(var Cn in jt)Dt("th",Mi,r).textContent=Cn}else ht(ce,pf),X.live&&ht(ce,
df);let On={show:!0},hl={show:!1};function Hl(r,c){if(c==0&&(yt||!X.live||o==2))return cl;let d=[],m=Dt("tr",mf,it,it.childNodes[c]);
ht(m,r.class),r.show||ht(m,Mn);let _=Dt("th",null,m);if(ke.show){let x=Et(hf,_);if(c>0){let R=ke.width(l,c);R&&(x.style.
border=R+"px "+ke.dash(l,c)+" "+ke.stroke(l,c)),x.style.background=ke.fill(l,c)}}let v=Et(Mi,_);r.label instanceof HTMLElement?
v.appendChild(r.label):v.textContent=r.label,c>0&&(ke.show||(v.style.color=r.width>0?ke.stroke(l,c):ke.fill(l,c)),Xe("cl\\
ick",_,x=>{if($._lock)return;yn(x);let R=S.indexOf(r);if((x.ctrlKey||x.metaKey)!=X.isolate){let A=S.some((P,N)=>N>0&&N!=
R&&P.show);S.forEach((P,N)=>{N>0&&Wt(N,A?N==R?On:hl:On,!0,Ce.setSeries)})}else Wt(R,{show:!r.show},!0,Ce.setSeries)},!1),
Hn&&Xe(Ci,_,x=>{$._lock||(yn(x),Wt(S.indexOf(r),Yn,!0,Ce.setSeries))},!1));for(var b in jt){let x=Dt("td",_f,m);x.textContent=
"--",d.push(x)}return[m,d]}let pn=new Map;function Xe(r,c,d,m=!0){let _=pn.get(c)||{},v=$.bind[r](l,c,d,m);v&&(An(r,c,_[r]=
v),pn.set(c,_))}function Nn(r,c,d){let m=pn.get(c)||{};for(let _ in m)(r==null||_==r)&&(Cs(_,c,m[_]),delete m[_]);r==null&&
pn.delete(c)}let Kt=0,mn=0,J=0,C=0,_e=0,Fe=0,Dn=_e,hn=Fe,Vt=J,_n=C,at=0,vt=0,st=0,At=0;l.bbox={};let Po=!1,$l=!1,Fn=!1,gn=!1,
Vl=!1,wt=!1;function Co(r,c,d){(d||r!=l.width||c!=l.height)&&er(r,c),zn(!1),Fn=!0,$l=!0,Un()}function er(r,c){l.width=Kt=
J=r,l.height=mn=C=c,_e=Fe=0,kc(),xc();let d=l.bbox;at=d.left=En(_e*ae,.5),vt=d.top=En(Fe*ae,.5),st=d.width=En(J*ae,.5),At=
d.height=En(C*ae,.5)}let wc=3;function bc(){let r=!1,c=0;for(;!r;){c++;let d=Oc(c),m=Nc(c);r=c==wc||d&&m,r||(er(l.width,
l.height),$l=!0)}}function Sc({width:r,height:c}){Co(r,c)}l.setSize=Sc;function kc(){let r=!1,c=!1,d=!1,m=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:x}=_,R=b%2,A=_.label!=null?_.labelSize:0,P=x+A;P>0&&(R?(J-=P,b==3?(_e+=P,m=!0):d=!0):
(C-=P,b==0?(Fe+=P,r=!0):c=!0))}}),vn[0]=r,vn[1]=d,vn[2]=c,vn[3]=m,J-=ln[1]+ln[3],_e+=ln[3],C-=ln[2]+ln[0],Fe+=ln[0]}function xc(){
let r=_e+J,c=Fe+C,d=_e,m=Fe;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return c+=b,c-b;case 3:return d-=b,d+
b;case 0:return m-=b,m+b}}F.forEach((v,b)=>{if(v.show&&v._show){let x=v.side;v._pos=_(x,v._size),v.label!=null&&(v._lpos=
_(x,v.labelSize))}})}if($.dataIdx==null){let r=$.hover,c=r.skip=new Set(r.skip??[]);c.add(void 0);let d=r.prox=ne(r.prox),
m=r.bias??=0;$.dataIdx=(_,v,b,x)=>{if(v==0)return b;let R=b,A=d(_,v,b,x)??me,P=A>=0&&A<me,N=E.ori==0?J:C,K=$.left,ie=t[0],
se=t[v];if(c.has(se[b])){R=null;let ee=null,B=null,V;if(m==0||m==-1)for(V=b;ee==null&&V-- >0;)c.has(se[V])||(ee=V);if(m==
0||m==1)for(V=b;B==null&&V++<se.length;)c.has(se[V])||(B=V);if(ee!=null||B!=null)if(P){let ve=ee==null?-1/0:H(ie[ee],E,N,
0),Me=B==null?1/0:H(ie[B],E,N,0),Ge=K-ve,pe=Me-K;Ge<=pe?Ge<=A&&(R=ee):pe<=A&&(R=B)}else R=B==null?ee:ee==null?B:b-ee<=B-
b?ee:B}else P&&Ve(K-H(ie[b],E,N,0))>A&&(R=null);return R}}let yn=r=>{$.event=r};$.idxs=de,$._lock=!1;let Qe=$.points;Qe.
show=ne(Qe.show),Qe.size=ne(Qe.size),Qe.stroke=ne(Qe.stroke),Qe.width=ne(Qe.width),Qe.fill=ne(Qe.fill);let It=l.focus=Ne(
{},e.focus||{alpha:.3},$.focus),Hn=It.prox>=0,$n=Hn&&Qe.one,bt=[],Vn=[],In=[];function tr(r,c){let d=Qe.show(l,c);if(d instanceof
HTMLElement)return ht(d,uf),ht(d,r.class),qt(d,-10,-10,J,C),k.insertBefore(d,bt[c]),d}function nr(r,c){if(o==1||c>0){let d=o==
1&&T[r.scale].time,m=r.value;r.value=d?ji(m)?ea(le,Xi(m,W)):m||oe:m||xd,r.label=r.label||(d?_d:hd)}if($n||c>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||$d||Mf,r.fillTo=ne(r.fillTo||Ad),r.pxAlign=+re(r.pxAlign,M),r.pxRound=ca(r.pxAlign),
r.stroke=ne(r.stroke||null),r.fill=ne(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let d=Rd(lt(1,r.width),1),m=r.
points=Ne({},{size:d,width:lt(1,d*.2),stroke:r.stroke,space:d*2,paths:Vd,_stroke:null,_fill:null},r.points);m.show=ne(m.
show),m.filter=ne(m.filter),m.fill=ne(m.fill),m.stroke=ne(m.stroke),m.paths=ne(m.paths),m.pxAlign=r.pxAlign}if(De){let d=Hl(
r,c);Ee.splice(c,0,d[0]),$t.splice(c,0,d[1]),X.values.push(null)}if(Ze){de.splice(c,0,null);let d=null;$n?c==0&&(d=tr(r,
c)):c>0&&(d=tr(r,c)),bt.splice(c,0,d),Vn.splice(c,0,0),In.splice(c,0,0)}Be("addSeries",c)}function Rc(r,c){c=c??S.length,
r=o==1?$s(r,c,na,ia):$s(r,c,{},ra),S.splice(c,0,r),nr(S[c],c)}l.addSeries=Rc;function Ec(r){if(S.splice(r,1),De){X.values.
splice(r,1),$t.splice(r,1);let c=Ee.splice(r,1)[0];Nn(null,c.firstChild),c.remove()}Ze&&(de.splice(r,1),bt.splice(r,1)[0].
remove(),Vn.splice(r,1),In.splice(r,1)),Be("delSeries",r)}l.delSeries=Ec;let vn=[!1,!1,!1,!1];function Tc(r,c){if(r._show=
r.show,r.show){let d=r.side%2,m=T[r.scale];m==null&&(r.scale=d?S[1].scale:L,m=T[r.scale]);let _=m.time;r.size=ne(r.size),
r.space=ne(r.space),r.rotate=ne(r.rotate),fn(r.incrs)&&r.incrs.forEach(b=>{!dn.has(b)&&dn.set(b,Sa(b))}),r.incrs=ne(r.incrs||
(m.distr==2?Jf:_?D==1?Zf:td:Tn)),r.splits=ne(r.splits||(_&&m.distr==1?ot:m.distr==3?Ns:m.distr==4?vd:yd)),r.stroke=ne(r.
stroke),r.grid.stroke=ne(r.grid.stroke),r.ticks.stroke=ne(r.ticks.stroke),r.border.stroke=ne(r.border.stroke);let v=r.values;
r.values=fn(v)&&!fn(v[0])?ne(v):_?fn(v)?Zi(le,Qi(v,W)):ji(v)?od(le,v):v||Se:v||gd,r.filter=ne(r.filter||(m.distr>=3&&m.log==
10?Sd:m.distr==3&&m.log==2?kd:wa)),r.font=pa(r.font),r.labelFont=pa(r.labelFont),r._size=r.size(l,null,c,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(vn[c]=!0,r._el=Et(sf,p))}}function _l(r,c,d,m){let[_,v,b,x]=d,R=c%
2,A=0;return R==0&&(x||v)&&(A=c==0&&!_||c==2&&!b?$e(ta.size/3):0),R==1&&(_||b)&&(A=c==1&&!v||c==3&&!x?$e(oa.size/2):0),A}
let lr=l.padding=(e.padding||[_l,_l,_l,_l]).map(r=>ne(re(r,_l))),ln=l._padding=lr.map((r,c)=>r(l,c,vn,0)),Ke,Ie=null,We=null,
Il=o==1?S[0].idxs:null,Lt=null,gl=!1;function or(r,c){if(t=r??[],l.data=l._data=t,o==2){Ke=0;for(let d=1;d<S.length;d++)
Ke+=t[d][0].length}else{t.length==0&&(l.data=l._data=t=[[]]),Lt=t[0],Ke=Lt.length;let d=t;if(Z==2){d=t.slice();let m=d[0]=
Array(Ke);for(let _=0;_<Ke;_++)m[_]=_}l._data=t=d}if(zn(!0),Be("setData"),Z==2&&(Fn=!0),c!==!1){let d=E;d.auto(l,gl)?Oo():
sn(L,d.min,d.max),gn=gn||$.left>=0,wt=!0,Un()}}l.setData=or;function Oo(){gl=!0;let r,c;o==1&&(Ke>0?(Ie=Il[0]=0,We=Il[1]=
Ke-1,r=t[0][Ie],c=t[0][We],Z==2?(r=Ie,c=We):r==c&&(Z==3?[r,c]=ko(r,r,E.log,!1):Z==4?[r,c]=zs(r,r,E.log,!1):E.time?c=r+$e(
86400/D):[r,c]=wo(r,c,Us,!0))):(Ie=Il[0]=r=null,We=Il[1]=c=null)),sn(L,r,c)}let Wl,Wn,No,Do,Fo,Ho,$o,Vo,Io,rt;function sr(r,c,d,m,_,v){
r??=Li,d??=Gs,m??="butt",_??=Li,v??="round",r!=Wl&&(g.strokeStyle=Wl=r),_!=Wn&&(g.fillStyle=Wn=_),c!=No&&(g.lineWidth=No=
c),v!=Fo&&(g.lineJoin=Fo=v),m!=Ho&&(g.lineCap=Ho=m),d!=Do&&g.setLineDash(Do=d)}function rr(r,c,d,m){c!=Wn&&(g.fillStyle=
Wn=c),r!=$o&&(g.font=$o=r),d!=Vo&&(g.textAlign=Vo=d),m!=Io&&(g.textBaseline=Io=m)}function Wo(r,c,d,m,_=0){if(m.length>0&&
r.auto(l,gl)&&(c==null||c.min==null)){let v=re(Ie,0),b=re(We,m.length-1),x=d.min==null?Sf(m,v,b,_,r.distr==3):[d.min,d.max];
r.min=Ht(r.min,d.min=x[0]),r.max=lt(r.max,d.max=x[1])}}let ir={min:null,max:null};function Mc(){for(let m in T){let _=T[m];
U[m]==null&&(_.min==null||U[L]!=null&&_.auto(l,gl))&&(U[m]=ir)}for(let m in T){let _=T[m];U[m]==null&&_.from!=null&&U[_.
from]!=null&&(U[m]=ir)}U[L]!=null&&zn(!0);let r={};for(let m in U){let _=U[m];if(_!=null){let v=r[m]=ul(T[m],Pf);if(_.min!=
null)Ne(v,_);else if(m!=L||o==2)if(Ke==0&&v.from==null){let b=v.range(l,null,null,m);v.min=b[0],v.max=b[1]}else v.min=me,
v.max=-me}}if(Ke>0){S.forEach((m,_)=>{if(o==1){let v=m.scale,b=U[v];if(b==null)return;let x=r[v];if(_==0){let R=x.range(
l,x.min,x.max,v);x.min=R[0],x.max=R[1],Ie=Ft(x.min,t[0]),We=Ft(x.max,t[0]),We-Ie>1&&(t[0][Ie]<x.min&&Ie++,t[0][We]>x.max&&
We--),m.min=Lt[Ie],m.max=Lt[We]}else m.show&&m.auto&&Wo(x,b,m,t[_],m.sorted);m.idxs[0]=Ie,m.idxs[1]=We}else if(_>0&&m.show&&
m.auto){let[v,b]=m.facets,x=v.scale,R=b.scale,[A,P]=t[_],N=r[x],K=r[R];N!=null&&Wo(N,U[x],v,A,v.sorted),K!=null&&Wo(K,U[R],
b,P,b.sorted),m.min=b.min,m.max=b.max}});for(let m in r){let _=r[m],v=U[m];if(_.from==null&&(v==null||v.min==null)){let b=_.
range(l,_.min==me?null:_.min,_.max==-me?null:_.max,m);_.min=b[0],_.max=b[1]}}}for(let m in r){let _=r[m];if(_.from!=null){
let v=r[_.from];if(v.min==null)_.min=_.max=null;else{let b=_.range(l,v.min,v.max,m);_.min=b[0],_.max=b[1]}}}let c={},d=!1;
for(let m in r){let _=r[m],v=T[m];if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Zt(v.
min):b==4?Rs(v.min,v.asinh):b==100?v.fwd(v.min):v.min,v._max=b==3?Zt(v.max):b==4?Rs(v.max,v.asinh):b==100?v.fwd(v.max):v.
max,c[m]=d=!0}}if(d){S.forEach((m,_)=>{o==2?_>0&&c.y&&(m._paths=null):c[m.scale]&&(m._paths=null)});for(let m in c)Fn=!0,
Be("setScale",m);Ze&&$.left>=0&&(gn=wt=!0)}for(let m in U)U[m]=null}function Ac(r){let c=Os(Ie-1,0,Ke-1),d=Os(We+1,0,Ke-
1);for(;r[c]==null&&c>0;)c--;for(;r[d]==null&&d<Ke-1;)d++;return[c,d]}function Lc(){if(Ke>0){let r=S.some(c=>c._focus)&&
rt!=It.alpha;r&&(g.globalAlpha=rt=It.alpha),S.forEach((c,d)=>{if(d>0&&c.show&&(ar(d,!1),ar(d,!0),c._paths==null)){let m=rt;
rt!=c.alpha&&(g.globalAlpha=rt=c.alpha);let _=o==2?[0,t[d][0].length-1]:Ac(t[d]);c._paths=c.paths(l,d,_[0],_[1]),rt!=m&&
(g.globalAlpha=rt=m)}}),S.forEach((c,d)=>{if(d>0&&c.show){let m=rt;rt!=c.alpha&&(g.globalAlpha=rt=c.alpha),c._paths!=null&&
cr(d,!1);{let _=c._paths!=null?c._paths.gaps:null,v=c.points.show(l,d,Ie,We,_),b=c.points.filter(l,d,v,_);(v||b)&&(c.points.
_paths=c.points.paths(l,d,Ie,We,b),cr(d,!0))}rt!=m&&(g.globalAlpha=rt=m),Be("drawSeries",d)}}),r&&(g.globalAlpha=rt=1)}}
function ar(r,c){let d=c?S[r].points:S[r];d._stroke=d.stroke(l,r),d._fill=d.fill(l,r)}function cr(r,c){let d=c?S[r].points:
S[r],{stroke:m,fill:_,clip:v,flags:b,_stroke:x=d._stroke,_fill:R=d._fill,_width:A=d.width}=d._paths;A=he(A*ae,3);let P=null,
N=A%2/2;c&&R==null&&(R=A>0?"#fff":x);let K=d.pxAlign==1&&N>0;if(K&&g.translate(N,N),!c){let ie=at-A/2,se=vt-A/2,ee=st+A,
B=At+A;P=new Path2D,P.rect(ie,se,ee,B)}c?zo(x,A,d.dash,d.cap,R,m,_,b,v):Pc(r,x,A,d.dash,d.cap,R,m,_,b,P,v),K&&g.translate(
-N,-N)}function Pc(r,c,d,m,_,v,b,x,R,A,P){let N=!1;R!=0&&G.forEach((K,ie)=>{if(K.series[0]==r){let se=S[K.series[1]],ee=t[K.
series[1]],B=(se._paths||Cl).band;fn(B)&&(B=K.dir==1?B[0]:B[1]);let V,ve=null;se.show&&B&&xf(ee,Ie,We)?(ve=K.fill(l,ie)||
v,V=se._paths.clip):B=null,zo(c,d,m,_,ve,b,x,R,A,P,V,B),N=!0}}),N||zo(c,d,m,_,v,b,x,R,A,P)}let ur=fl|Fs;function zo(r,c,d,m,_,v,b,x,R,A,P,N){
sr(r,c,d,m,_),(R||A||N)&&(g.save(),R&&g.clip(R),A&&g.clip(A)),N?(x&ur)==ur?(g.clip(N),P&&g.clip(P),Ul(_,b),zl(r,v,c)):x&
Fs?(Ul(_,b),g.clip(N),zl(r,v,c)):x&fl&&(g.save(),g.clip(N),P&&g.clip(P),Ul(_,b),g.restore(),zl(r,v,c)):(Ul(_,b),zl(r,v,c)),
(R||A||N)&&g.restore()}function zl(r,c,d){d>0&&(c instanceof Map?c.forEach((m,_)=>{g.strokeStyle=Wl=_,g.stroke(m)}):c!=null&&
r&&g.stroke(c))}function Ul(r,c){c instanceof Map?c.forEach((d,m)=>{g.fillStyle=Wn=m,g.fill(d)}):c!=null&&r&&g.fill(c)}function Cc(r,c,d,m){
let _=F[r],v;if(m<=0)v=[0,0];else{let b=_._space=_.space(l,r,c,d,m),x=_._incrs=_.incrs(l,r,c,d,m,b);v=Gd(c,d,x,m,b)}return _.
_found=v}function Uo(r,c,d,m,_,v,b,x,R,A){let P=b%2/2;M==1&&g.translate(P,P),sr(x,b,R,A,x),g.beginPath();let N,K,ie,se,ee=_+
(m==0||m==3?-v:v);d==0?(K=_,se=ee):(N=_,ie=ee);for(let B=0;B<r.length;B++)c[B]!=null&&(d==0?N=ie=r[B]:K=se=r[B],g.moveTo(
N,K),g.lineTo(ie,se));g.stroke(),M==1&&g.translate(-P,-P)}function Oc(r){let c=!0;return F.forEach((d,m)=>{if(!d.show)return;
let _=T[d.scale];if(_.min==null){d._show&&(c=!1,d._show=!1,zn(!1));return}else d._show||(c=!1,d._show=!0,zn(!1));let v=d.
side,b=v%2,{min:x,max:R}=_,[A,P]=Cc(m,x,R,b==0?J:C);if(P==0)return;let N=_.distr==2,K=d._splits=d.splits(l,m,x,R,A,P,N),
ie=_.distr==2?K.map(V=>Lt[V]):K,se=_.distr==2?Lt[K[1]]-Lt[K[0]]:A,ee=d._values=d.values(l,d.filter(l,ie,m,P,se),m,P,se);
d._rotate=v==2?d.rotate(l,ee,m,P):0;let B=d._size;d._size=Tt(d.size(l,ee,m,r)),B!=null&&d._size!=B&&(c=!1)}),c}function Nc(r){
let c=!0;return lr.forEach((d,m)=>{let _=d(l,m,vn,r);_!=ln[m]&&(c=!1),ln[m]=_}),c}function Dc(){for(let r=0;r<F.length;r++){
let c=F[r];if(!c.show||!c._show)continue;let d=c.side,m=d%2,_,v,b=c.stroke(l,r),x=d==0||d==3?-1:1,[R,A]=c._found;if(c.label!=
null){let tt=c.labelGap*x,ft=$e((c._lpos+tt)*ae);rr(c.labelFont[0],b,"center",d==2?"top":Ai),g.save(),m==1?(_=v=0,g.translate(
ft,$e(vt+At/2)),g.rotate((d==3?-yo:yo)/2)):(_=$e(at+st/2),v=ft);let Sn=ya(c.label)?c.label(l,r,R,A):c.label;g.fillText(Sn,
_,v),g.restore()}if(A==0)continue;let P=T[c.scale],N=m==0?st:At,K=m==0?at:vt,ie=c._splits,se=P.distr==2?ie.map(tt=>Lt[tt]):
ie,ee=P.distr==2?Lt[ie[1]]-Lt[ie[0]]:R,B=c.ticks,V=c.border,ve=B.show?B.size:0,Me=$e(ve*ae),Ge=$e((c.alignTo==2?c._size-
ve-c.gap:c.gap)*ae),pe=c._rotate*-yo/180,Ae=O(c._pos*ae),ct=(Me+Ge)*x,et=Ae+ct;v=m==0?et:0,_=m==1?et:0;let St=c.font[0],
Pt=c.align==1?sl:c.align==2?Ss:pe>0?sl:pe<0?Ss:m==0?"center":d==3?Ss:sl,Ut=pe||m==1?"middle":d==2?"top":Ai;rr(St,b,Pt,Ut);
let ut=c.font[1]*c.lineGap,kt=ie.map(tt=>O(u(tt,P,N,K))),Ct=c._values;for(let tt=0;tt<Ct.length;tt++){let ft=Ct[tt];if(ft!=
null){m==0?_=kt[tt]:v=kt[tt],ft=""+ft;let Sn=ft.indexOf(\`
\`)==-1?[ft]:ft.split(/\\n/gm);for(let nt=0;nt<Sn.length;nt++){let Ar=Sn[nt];pe?(g.save(),g.translate(_,v+nt*ut),g.rotate(
pe),g.fillText(Ar,0,0),g.restore()):g.fillText(Ar,_,v+nt*ut)}}}B.show&&Uo(kt,B.filter(l,se,r,A,ee),m,d,Ae,Me,he(B.width*
ae,3),B.stroke(l,r),B.dash,B.cap);let Bt=c.grid;Bt.show&&Uo(kt,Bt.filter(l,se,r,A,ee),m,m==0?2:1,m==0?vt:at,m==0?At:st,he(
Bt.width*ae,3),Bt.stroke(l,r),Bt.dash,Bt.cap),V.show&&Uo([Ae],[1],m==0?1:0,m==0?1:2,m==1?vt:at,m==1?At:st,he(V.width*ae,
3),V.stroke(l,r),V.dash,V.cap)}Be("drawAxes")}function zn(r){S.forEach((c,d)=>{d>0&&(c._paths=null,r&&(o==1?(c.min=null,
c.max=null):c.facets.forEach(m=>{m.min=null,m.max=null})))})}let Bl=!1,Bo=!1,yl=[];function Fc(){Bo=!1;for(let r=0;r<yl.
length;r++)Be(...yl[r]);yl.length=0}function Un(){Bl||($f(fr),Bl=!0)}function Hc(r,c=!1){Bl=!0,Bo=c,r(l),fr(),c&&yl.length>
0&&queueMicrotask(Fc)}l.batch=Hc;function fr(){if(Po&&(Mc(),Po=!1),Fn&&(bc(),Fn=!1),$l){if(be(w,sl,_e),be(w,"top",Fe),be(
w,Ml,J),be(w,Al,C),be(k,sl,_e),be(k,"top",Fe),be(k,Ml,J),be(k,Al,C),be(p,Ml,Kt),be(p,Al,mn),y.width=$e(Kt*ae),y.height=$e(
mn*ae),F.forEach(({_el:r,_show:c,_size:d,_pos:m,side:_})=>{if(r!=null)if(c){let v=_===3||_===0?d:0,b=_%2==1;be(r,b?"left":
"top",m-v),be(r,b?"width":"height",d),be(r,b?"top":"left",b?Fe:_e),be(r,b?"height":"width",b?C:J),Ps(r,Mn)}else ht(r,Mn)}),
Wl=Wn=No=Fo=Ho=$o=Vo=Io=Do=null,rt=1,bl(!0),_e!=Dn||Fe!=hn||J!=Vt||C!=_n){zn(!1);let r=J/Vt,c=C/_n;if(Ze&&!gn&&$.left>=0){
$.left*=r,$.top*=c,Bn&&qt(Bn,$e($.left),0,J,C),Gn&&qt(Gn,0,$e($.top),J,C);for(let d=0;d<bt.length;d++){let m=bt[d];m!=null&&
(Vn[d]*=r,In[d]*=c,qt(m,Tt(Vn[d]),Tt(In[d]),J,C))}}if(ye.show&&!Vl&&ye.left>=0&&ye.width>0){ye.left*=r,ye.width*=r,ye.top*=
c,ye.height*=c;for(let d in Jo)be(Kn,d,ye[d])}Dn=_e,hn=Fe,Vt=J,_n=C}Be("setSize"),$l=!1}Kt>0&&mn>0&&(g.clearRect(0,0,y.width,
y.height),Be("drawClear"),q.forEach(r=>r()),Be("draw")),ye.show&&Vl&&(Gl(ye),Vl=!1),Ze&&gn&&(bn(null,!0,!1),gn=!1),X.show&&
X.live&&wt&&(Ko(),wt=!1),h||(h=!0,l.status=1,Be("ready")),gl=!1,Bl=!1}l.redraw=(r,c)=>{Fn=c||!1,r!==!1?sn(L,E.min,E.max):
Un()};function Go(r,c){let d=T[r];if(d.from==null){if(Ke==0){let m=d.range(l,c.min,c.max,r);c.min=m[0],c.max=m[1]}if(c.min>
c.max){let m=c.min;c.min=c.max,c.max=m}if(Ke>1&&c.min!=null&&c.max!=null&&c.max-c.min<1e-16)return;r==L&&d.distr==2&&Ke>
0&&(c.min=Ft(c.min,t[0]),c.max=Ft(c.max,t[0]),c.min==c.max&&c.max++),U[r]=c,Po=!0,Un()}}l.setScale=Go;let qo,jo,Bn,Gn,dr,
pr,qn,jn,mr,hr,ge,xe,on=!1,Ye=$.drag,ze=Ye.x,Ue=Ye.y;Ze&&($.x&&(qo=Et(af,k)),$.y&&(jo=Et(cf,k)),E.ori==0?(Bn=qo,Gn=jo):(Bn=
jo,Gn=qo),ge=$.left,xe=$.top);let ye=l.select=Ne({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Kn=ye.show?Et(
rf,ye.over?k:w):null;function Gl(r,c){if(ye.show){for(let d in r)ye[d]=r[d],d in Jo&&be(Kn,d,r[d]);c!==!1&&Be("setSelect")}}
l.setSelect=Gl;function $c(r){if(S[r].show)De&&Ps(Ee[r],Mn);else if(De&&ht(Ee[r],Mn),Ze){let d=$n?bt[0]:bt[r];d!=null&&qt(
d,-10,-10,J,C)}}function sn(r,c,d){Go(r,{min:c,max:d})}function Wt(r,c,d,m){c.focus!=null&&Uc(r),c.show!=null&&S.forEach(
(_,v)=>{v>0&&(r==v||r==null)&&(_.show=c.show,$c(v),o==2?(sn(_.facets[0].scale,null,null),sn(_.facets[1].scale,null,null)):
sn(_.scale,null,null),Un())}),d!==!1&&Be("setSeries",r,c),m&&Sl("setSeries",l,r,c)}l.setSeries=Wt;function Vc(r,c){Ne(G[r],
c)}function Ic(r,c){r.fill=ne(r.fill||null),r.dir=re(r.dir,-1),c=c??G.length,G.splice(c,0,r)}function Wc(r){r==null?G.length=
0:G.splice(r,1)}l.addBand=Ic,l.setBand=Vc,l.delBand=Wc;function zc(r,c){S[r].alpha=c,Ze&&bt[r]!=null&&(bt[r].style.opacity=
c),De&&Ee[r]&&(Ee[r].style.opacity=c)}let Yt,rn,wn,Yn={focus:!0};function Uc(r){if(r!=wn){let c=r==null,d=It.alpha!=1;S.
forEach((m,_)=>{if(o==1||_>0){let v=c||_==0||_==r;m._focus=c?null:v,d&&zc(_,v?1:It.alpha)}}),wn=r,d&&Un()}}De&&Hn&&Xe(Oi,
ce,r=>{$._lock||(yn(r),wn!=null&&Wt(null,Yn,!0,Ce.setSeries))});function zt(r,c,d){let m=T[c];d&&(r=r/ae-(m.ori==1?Fe:_e));
let _=J;m.ori==1&&(_=C,r=_-r),m.dir==-1&&(r=_-r);let v=m._min,b=m._max,x=r/_,R=v+(b-v)*x,A=m.distr;return A==3?al(10,R):
A==4?Ef(R,m.asinh):A==100?m.bwd(R):R}function Bc(r,c){let d=zt(r,L,c);return Ft(d,t[0],Ie,We)}l.valToIdx=r=>Ft(r,t[0]),l.
posToIdx=Bc,l.posToVal=zt,l.valToPos=(r,c,d)=>T[c].ori==0?i(r,T[c],d?st:J,d?at:0):a(r,T[c],d?At:C,d?vt:0),l.setCursor=(r,c,d)=>{
ge=r.left,xe=r.top,bn(null,c,d)};function _r(r,c){be(Kn,sl,ye.left=r),be(Kn,Ml,ye.width=c)}function gr(r,c){be(Kn,"top",
ye.top=r),be(Kn,Al,ye.height=c)}let vl=E.ori==0?_r:gr,wl=E.ori==1?_r:gr;function Gc(){if(De&&X.live)for(let r=o==2?1:0;r<
S.length;r++){if(r==0&&yt)continue;let c=X.values[r],d=0;for(let m in c)$t[r][d++].firstChild.nodeValue=c[m]}}function Ko(r,c){
if(r!=null&&(r.idxs?r.idxs.forEach((d,m)=>{de[m]=d}):Lf(r.idx)||de.fill(r.idx),X.idx=de[0]),De&&X.live){for(let d=0;d<S.
length;d++)(d>0||o==1&&!yt)&&qc(d,de[d]);Gc()}wt=!1,c!==!1&&Be("setLegend")}l.setLegend=Ko;function qc(r,c){let d=S[r],m=r==
0&&Z==2?Lt:t[r],_;yt?_=d.values(l,r,c)??nn:(_=d.value(l,c==null?null:m[c],r,c),_=_==null?nn:{_}),X.values[r]=_}function bn(r,c,d){
mr=ge,hr=xe,[ge,xe]=$.move(l,ge,xe),$.left=ge,$.top=xe,Ze&&(Bn&&qt(Bn,$e(ge),0,J,C),Gn&&qt(Gn,0,$e(xe),J,C));let m,_=Ie>
We;Yt=me,rn=null;let v=E.ori==0?J:C,b=E.ori==1?J:C;if(ge<0||Ke==0||_){m=$.idx=null;for(let x=0;x<S.length;x++){let R=bt[x];
R!=null&&qt(R,-10,-10,J,C)}Hn&&Wt(null,Yn,!0,r==null&&Ce.setSeries),X.live&&(de.fill(m),wt=!0)}else{let x,R,A;o==1&&(x=E.
ori==0?ge:xe,R=zt(x,L),m=$.idx=Ft(R,t[0],Ie,We),A=H(t[0][m],E,v,0));let P=-10,N=-10,K=0,ie=0,se=!0,ee="",B="";for(let V=o==
2?1:0;V<S.length;V++){let ve=S[V],Me=de[V],Ge=Me==null?null:o==1?t[V][Me]:t[V][1][Me],pe=$.dataIdx(l,V,m,R),Ae=pe==null?
null:o==1?t[V][pe]:t[V][1][pe];if(wt=wt||Ae!=Ge||pe!=Me,de[V]=pe,V>0&&ve.show){let ct=pe==null?-10:pe==m?A:H(o==1?t[0][pe]:
t[V][0][pe],E,v,0),et=Ae==null?-10:j(Ae,o==1?T[ve.scale]:T[ve.facets[1].scale],b,0);if(Hn&&Ae!=null){let St=E.ori==1?ge:
xe,Pt=Ve(It.dist(l,V,pe,et,St));if(Pt<Yt){let Ut=It.bias;if(Ut!=0){let ut=zt(St,ve.scale),kt=Ae>=0?1:-1,Ct=ut>=0?1:-1;Ct==
kt&&(Ct==1?Ut==1?Ae>=ut:Ae<=ut:Ut==1?Ae<=ut:Ae>=ut)&&(Yt=Pt,rn=V)}else Yt=Pt,rn=V}}if(wt||$n){let St,Pt;E.ori==0?(St=ct,
Pt=et):(St=et,Pt=ct);let Ut,ut,kt,Ct,Bt,tt,ft=!0,Sn=Qe.bbox;if(Sn!=null){ft=!1;let nt=Sn(l,V);kt=nt.left,Ct=nt.top,Ut=nt.
width,ut=nt.height}else kt=St,Ct=Pt,Ut=ut=Qe.size(l,V);if(tt=Qe.fill(l,V),Bt=Qe.stroke(l,V),$n)V==rn&&Yt<=It.prox&&(P=kt,
N=Ct,K=Ut,ie=ut,se=ft,ee=tt,B=Bt);else{let nt=bt[V];nt!=null&&(Vn[V]=kt,In[V]=Ct,Ii(nt,Ut,ut,ft),$i(nt,tt,Bt),qt(nt,Tt(kt),
Tt(Ct),J,C))}}}}if($n){let V=It.prox,ve=wn==null?Yt<=V:Yt>V||rn!=wn;if(wt||ve){let Me=bt[0];Me!=null&&(Vn[0]=P,In[0]=N,Ii(
Me,K,ie,se),$i(Me,ee,B),qt(Me,Tt(P),Tt(N),J,C))}}}if(ye.show&&on)if(r!=null){let[x,R]=Ce.scales,[A,P]=Ce.match,[N,K]=r.cursor.
sync.scales,ie=r.cursor.drag;if(ze=ie._x,Ue=ie._y,ze||Ue){let{left:se,top:ee,width:B,height:V}=r.select,ve=r.scales[N].ori,
Me=r.posToVal,Ge,pe,Ae,ct,et,St=x!=null&&A(x,N),Pt=R!=null&&P(R,K);St&&ze?(ve==0?(Ge=se,pe=B):(Ge=ee,pe=V),Ae=T[x],ct=H(
Me(Ge,N),Ae,v,0),et=H(Me(Ge+pe,N),Ae,v,0),vl(Ht(ct,et),Ve(et-ct))):vl(0,v),Pt&&Ue?(ve==1?(Ge=se,pe=B):(Ge=ee,pe=V),Ae=T[R],
ct=j(Me(Ge,K),Ae,b,0),et=j(Me(Ge+pe,K),Ae,b,0),wl(Ht(ct,et),Ve(et-ct))):wl(0,b)}else Qo()}else{let x=Ve(mr-dr),R=Ve(hr-pr);
if(E.ori==1){let K=x;x=R,R=K}ze=Ye.x&&x>=Ye.dist,Ue=Ye.y&&R>=Ye.dist;let A=Ye.uni;A!=null?ze&&Ue&&(ze=x>=A,Ue=R>=A,!ze&&
!Ue&&(R>x?Ue=!0:ze=!0)):Ye.x&&Ye.y&&(ze||Ue)&&(ze=Ue=!0);let P,N;ze&&(E.ori==0?(P=qn,N=ge):(P=jn,N=xe),vl(Ht(P,N),Ve(N-P)),
Ue||wl(0,b)),Ue&&(E.ori==1?(P=qn,N=ge):(P=jn,N=xe),wl(Ht(P,N),Ve(N-P)),ze||vl(0,v)),!ze&&!Ue&&(vl(0,0),wl(0,0))}if(Ye._x=
ze,Ye._y=Ue,r==null){if(d){if(Mr!=null){let[x,R]=Ce.scales;Ce.values[0]=x!=null?zt(E.ori==0?ge:xe,x):null,Ce.values[1]=R!=
null?zt(E.ori==1?ge:xe,R):null}Sl(ks,l,ge,xe,J,C,m)}if(Hn){let x=d&&Ce.setSeries,R=It.prox;wn==null?Yt<=R&&Wt(rn,Yn,!0,x):
Yt>R?Wt(null,Yn,!0,x):rn!=wn&&Wt(rn,Yn,!0,x)}}wt&&(X.idx=m,Ko()),c!==!1&&Be("setCursor")}let an=null;Object.defineProperty(
l,"rect",{get(){return an==null&&bl(!1),an}});function bl(r=!1){r?an=null:(an=k.getBoundingClientRect(),Be("syncRect",an))}
function yr(r,c,d,m,_,v,b){$._lock||on&&r!=null&&r.movementX==0&&r.movementY==0||(Yo(r,c,d,m,_,v,b,!1,r!=null),r!=null?bn(
null,!0,!0):bn(c,!0,!1))}function Yo(r,c,d,m,_,v,b,x,R){if(an==null&&bl(!1),yn(r),r!=null)d=r.clientX-an.left,m=r.clientY-
an.top;else{if(d<0||m<0){ge=-10,xe=-10;return}let[A,P]=Ce.scales,N=c.cursor.sync,[K,ie]=N.values,[se,ee]=N.scales,[B,V]=Ce.
match,ve=c.axes[0].side%2==1,Me=E.ori==0?J:C,Ge=E.ori==1?J:C,pe=ve?v:_,Ae=ve?_:v,ct=ve?m:d,et=ve?d:m;if(se!=null?d=B(A,se)?
u(K,T[A],Me,0):-10:d=Me*(ct/pe),ee!=null?m=V(P,ee)?u(ie,T[P],Ge,0):-10:m=Ge*(et/Ae),E.ori==1){let St=d;d=m,m=St}}R&&(c==
null||c.cursor.event.type==ks)&&((d<=1||d>=J-1)&&(d=En(d,J)),(m<=1||m>=C-1)&&(m=En(m,C))),x?(dr=d,pr=m,[qn,jn]=$.move(l,
d,m)):(ge=d,xe=m)}let Jo={width:0,height:0,left:0,top:0};function Qo(){Gl(Jo,!1)}let vr,wr,br,Sr;function kr(r,c,d,m,_,v,b){
on=!0,ze=Ue=Ye._x=Ye._y=!1,Yo(r,c,d,m,_,v,b,!0,!1),r!=null&&(Xe(xs,As,xr,!1),Sl(Pi,l,qn,jn,J,C,null));let{left:x,top:R,width:A,
height:P}=ye;vr=x,wr=R,br=A,Sr=P}function xr(r,c,d,m,_,v,b){on=Ye._x=Ye._y=!1,Yo(r,c,d,m,_,v,b,!1,!0);let{left:x,top:R,width:A,
height:P}=ye,N=A>0||P>0,K=vr!=x||wr!=R||br!=A||Sr!=P;if(N&&K&&Gl(ye),Ye.setScale&&N&&K){let ie=x,se=A,ee=R,B=P;if(E.ori==
1&&(ie=R,se=P,ee=x,B=A),ze&&sn(L,zt(ie,L),zt(ie+se,L)),Ue)for(let V in T){let ve=T[V];V!=L&&ve.from==null&&ve.min!=me&&sn(
V,zt(ee+B,V),zt(ee,V))}Qo()}else $.lock&&($._lock=!$._lock,bn(c,!0,r!=null));r!=null&&(Nn(xs,As),Sl(xs,l,ge,xe,J,C,null))}
function jc(r,c,d,m,_,v,b){if($._lock)return;yn(r);let x=on;if(on){let R=!0,A=!0,P=10,N,K;E.ori==0?(N=ze,K=Ue):(N=Ue,K=ze),
N&&K&&(R=ge<=P||ge>=J-P,A=xe<=P||xe>=C-P),N&&R&&(ge=ge<qn?0:J),K&&A&&(xe=xe<jn?0:C),bn(null,!0,!0),on=!1}ge=-10,xe=-10,de.
fill(null),bn(null,!0,!0),x&&(on=x)}function Rr(r,c,d,m,_,v,b){$._lock||(yn(r),Oo(),Qo(),r!=null&&Sl(Ni,l,ge,xe,J,C,null))}
function Er(){F.forEach(qd),Co(l.width,l.height,!0)}An(vo,il,Er);let Jn={};Jn.mousedown=kr,Jn.mousemove=yr,Jn.mouseup=xr,
Jn.dblclick=Rr,Jn.setSeries=(r,c,d,m)=>{let _=Ce.match[2];d=_(l,c,d),d!=-1&&Wt(d,m,!0,!1)},Ze&&(Xe(Pi,k,kr),Xe(ks,k,yr),
Xe(Ci,k,r=>{yn(r),bl(!1)}),Xe(Oi,k,jc),Xe(Ni,k,Rr),Hs.add(l),l.syncRect=bl);let ql=l.hooks=e.hooks||{};function Be(r,c,d){
Bo?yl.push([r,c,d]):r in ql&&ql[r].forEach(m=>{m.call(null,l,c,d)})}(e.plugins||[]).forEach(r=>{for(let c in r.hooks)ql[c]=
(ql[c]||[]).concat(r.hooks[c])});let Tr=(r,c,d)=>d,Ce=Ne({key:null,setSeries:!1,filters:{pub:Gi,sub:Gi},scales:[L,S[1]?S[1].
scale:null],match:[qi,qi,Tr],values:[null,null]},$.sync);Ce.match.length==2&&Ce.match.push(Tr),$.sync=Ce;let Mr=Ce.key,Zo=za(
Mr);function Sl(r,c,d,m,_,v,b){Ce.filters.pub(r,c,d,m,_,v,b)&&Zo.pub(r,c,d,m,_,v,b)}Zo.sub(l);function Kc(r,c,d,m,_,v,b){
Ce.filters.sub(r,c,d,m,_,v,b)&&Jn[r](null,c,d,m,_,v,b)}l.pub=Kc;function Yc(){Zo.unsub(l),Hs.delete(l),pn.clear(),Cs(vo,
il,Er),f.remove(),ce?.remove(),Be("destroy")}l.destroy=Yc;function Xo(){Be("init",e,t),or(t||e.data,!1),U[L]?Go(L,U[L]):
Oo(),Vl=ye.show&&(ye.width>0||ye.height>0),gn=wt=!0,Co(e.width,e.height)}return S.forEach(nr),F.forEach(Tc),n?n instanceof
HTMLElement?(n.appendChild(f),Xo()):n(l,Xo):Xo(),l}Je.assign=Ne;Je.fmtNum=Bs;Je.rangeNum=wo;Je.rangeLog=ko;Je.rangeAsinh=
zs;Je.orient=Pn;Je.pxRatio=ae;Je.join=Hf;Je.fmtDate=qs,Je.tzDate=Kf;Je.sync=za;{Je.addGap=Ld,Je.clipGaps=Eo;let e=Je.paths=
{points:Ka};e.linear=Ja,e.stepped=Od,e.bars=Nd,e.spline=Fd}var Nl={NodeJoined:{symbol:"+",color:"--ok"},NodeLeft:{symbol:"−",color:"--warning"},NodeDied:{symbol:"×",color:"--cr\\
itical"}},jd=5e3,Kd=6,Yd=[],ec=()=>Re("happened",{kinds:Object.keys(Nl).join()},jd).data?.events??Yd,Dl=e=>getComputedStyle(
document.documentElement).getPropertyValue(e),tc=(e,t)=>{let{bbox:{height:n,left:l,top:o,width:i},ctx:a}=e;a.save(),a.setLineDash(
[3*devicePixelRatio]),Object.assign(a,{lineWidth:devicePixelRatio,textAlign:"center",textBaseline:"bottom"});for(let{atMs:u,
kind:h}of t){let f=Math.min(e.valToPos(u/1e3,"x",!0),l+i);f<l||(a.strokeStyle=a.fillStyle=Dl(Nl[h].color),a.stroke(new Path2D(
\`M\${f} \${o}v\${n}\`)),a.fillText(Nl[h].symbol,f,o))}a.restore()},nc=({fromMs:e,marks:t})=>s("p",{class:"hint marks",children:t.
filter(({atMs:n})=>n>=e).slice(0,Kd).toReversed().map(({atMs:n,kind:l,text:o})=>s("span",{children:[s("b",{style:{color:\`\\
var(\${Nl[l].color})\`},children:Nl[l].symbol})," ",xt(n)," ",o]},\`\${n} \${o}\`))});var oc=130,Jd=62,Qd=1,Zd="12px system-ui, sans-serif",Xd=Array.from({length:50},(e,t)=>2**t),lc=e=>({font:Zd,stroke:()=>Dl(
"--faint"),grid:{stroke:()=>Dl("--grid"),width:1},ticks:{show:!1},values:(t,n)=>n.map(l=>e(l,n[1]-n[0]))}),ep=(e,t,n,l,o)=>({
width:n,height:oc,padding:[null,30,null,null],legend:{show:!1},cursor:{sync:{key:"time"},drag:{x:!1,y:!1},y:!1},scales:{
y:{range:(i,a,u)=>[0,Math.max(u??0,Qd)*1.1]}},axes:[{...lc((i,a)=>(a<60?xt:oi)(i*1e3)),space:62,size:26},{...lc(t),space:35,
size:Jd,...t===Zn?{incrs:Xd}:{}}],series:[{},...e.map(({color:i,label:a})=>({label:a,stroke:()=>Dl(i),width:1.5,points:{
show:!1}}))],hooks:{draw:[i=>tc(i,o.current)],setCursor:[({cursor:i})=>l(i.idx??null)]}}),tp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:oc}));n.observe(t);let l=matchMedia("(prefers-color-scheme: dark)"),o=()=>e.redraw();
return l.addEventListener("change",o),()=>{n.disconnect(),l.removeEventListener("change",o),e.destroy()}},np=e=>e.findLast(
t=>t!==null)??null,en=({everyMs:e,format:t,fromMs:n,lines:l,marks:o,title:i})=>{let a=Ot(o);a.current=o;let u=Ot(null),h=Ot(),
[f,y]=qe(null),g=ti(),p=xn(()=>[l[0].values.map((k,M)=>(n+M*e)/1e3),...l.map(({values:k})=>[...k])],[n,e,...l.map(({values:w})=>w)]);
return dt(()=>{let w=ep(l,t,u.current.clientWidth,y,a);return h.current=new Je(w,p,u.current),tp(h.current,u.current)},[]),
dt(()=>h.current?.setData(p),[p,o]),s("figure",{class:"chart","aria-labelledby":g,children:[s("figcaption",{id:g,children:[
s("strong",{children:i}),l.map(({color:w,label:k,values:M})=>s("span",{class:\`legend \${w.slice(2)}\`,children:[k," ",s("b",
{children:t(f===null?np(M):M[f])})]},k)),f===null?null:s("time",{children:xt(n+f*e)})]}),s("div",{ref:u,"aria-hidden":"t\\
rue"})]})},Fl={width:100,height:20},sc=({values:e})=>{let t=e.slice(mo([e])),n=Math.max(.001,...t.map(o=>o??0)),l=t.flatMap(
(o,i)=>o===null?[]:[\`\${(i/Math.max(1,t.length-1)*Fl.width).toFixed(1)},\${(Fl.height-1-o/n*(Fl.height-2)).toFixed(1)}\`]);
return s("svg",{class:"spark",viewBox:\`0 0 \${Fl.width} \${Fl.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:s(
"polyline",{points:l.join(" ")})})};var lp=({overview:{everyMs:e,fromMs:t},series:n})=>{let l=mo(Object.values(n));return{times:{everyMs:e,fromMs:t+l*e},series:nl(
n,o=>o.slice(l))}},Lo=e=>{let{series:t,times:n}=xn(()=>lp(e),[e.series]),l={...n,marks:ec()};return s("div",{class:"char\\
ts",children:[s(en,{...l,title:"Calls per second",format:Pe,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"\\
failed",values:t.errors,color:"--line-2"}]}),s(en,{...l,title:"Host latency",format:je,lines:[{label:"p50",values:t.p50,
color:"--line-1"},{label:"p99",values:t.p99,color:"--line-2"}]}),s(en,{...l,title:"Event loop",format:je,lines:[{label:"\\
blocked for",values:t.lag,color:"--line-1"}]}),s(en,{...l,title:"Processes",format:Pe,lines:[{label:"running",values:t.processes,
color:"--line-1"}]}),s(en,{...l,title:"Moves per second",format:Pe,lines:[{label:"processes",values:t.moves,color:"--lin\\
e-1"}]}),s(en,{...l,title:"Memory",format:Zn,lines:[{label:"used",values:t.memory,color:"--line-1"}]}),t.roomConnections.
every(o=>o===null)?null:s(I,{children:[s(en,{...l,title:"Room connections",format:Pe,lines:[{label:"open",values:t.roomConnections,
color:"--line-1"}]}),s(en,{...l,title:"Room events per second",format:Pe,lines:[{label:"stored",values:t.roomEvents,color:"\\
--line-1"}]})]}),s(nc,{...l}),s("p",{class:"hint",children:"Latency is measured on the node that hosts the process: mail\\
box, handler and commit, without the network to the caller."})]})};var op=3e3,sp=async e=>{let t=(await(await Qt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:l,stays:o}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(l===0)return;let i=o.map(({detail:a,
name:u})=>\`\${u}: \${a}\`).join("; ");throw new Error(\`\${Te(l,"process","processes")} could not be moved. \${i}\`)},rp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):s("ul",{class:"list",children:[e.map(({name:l,sworm:o,waiting:i})=>s("li",{children:[s(Nt,{name:l,
sworm:o})," ",s("span",{children:[Te(i,"message")," waiting"]})]},\`\${o}/\${l}\`)),n.map(({calls:l,mostly:o,ms:i,name:a="",
sworm:u})=>s("li",{children:[s(Nt,{name:a,sworm:u})," ",s("span",{children:[je(i)," per call, mostly ",El[o],"; ",Te(l,"\\
call")]})]},\`\${u}/\${a}/slow\`))]})},rc=({id:e,minutes:t,overview:n})=>{let l=Re("nodes",{},op),o=ll(n).find(({node:g})=>g.
node===e);if(o===void 0)return s("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:i,node:a,
status:u}=o,h=a.status!=="alive",f=l.data?.find(({node:g})=>g===e),y=f===void 0||"error"in f?void 0:f.webConnections;return s(
I,{children:[s("section",{"aria-labelledby":"node",children:[s("header",{children:[s("h2",{id:"node",children:e}),s(un,{
level:i,children:u}),s("span",{children:Te(a.names,"process","processes")}),y===void 0?null:s("span",{children:Te(y,"web\\
 connection")}),s(ol,{minutes:t})]}),a.isSilent&&!h?s("p",{class:"hint",children:"It does not respond, or runs an earlie\\
r release that does not record these values"}):null,s(Lo,{overview:n,series:a.series})]}),s("section",{"aria-labelledby":"\\
slow-messages",children:[s("h2",{id:"slow-messages",children:"Messages on this node"}),s(bs,{minutes:t,node:e})]}),s("se\\
ction",{"aria-labelledby":"slow-processes",children:[s("h2",{id:"slow-processes",children:"Busiest processes"}),s(He,{live:l,
children:g=>{let p=g.find(({node:w})=>w===e);return p===void 0||"error"in p?s("p",{class:"empty",children:p?.error??"The\\
 node sends no data"}):s(rp,{...p})}})]}),s("section",{"aria-labelledby":"maintenance",children:[s("h2",{id:"maintenance",
children:"Maintenance"}),s("div",{class:"actions",children:[s(Gt,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?
\`Give \${e} processes again?\`:\`Give \${e} no new processes? Those that it has stay.\`,act:async()=>{await Qt(a.cordoned?"un\\
cordon":"cordon",{body:{node:e}})},disabled:h}),s(Gt,{label:"Drain",question:\`Move all processes away from \${e}? It gets\\
 no new ones, and can be stopped afterwards.\`,act:()=>sp(e),disabled:h})]})]})]})};var ip=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,render:({node:e})=>s(pt,{...e})},{id:"status",label:"\\
Status",isText:!0,value:({status:e})=>e,render:({level:e,status:t})=>s(un,{level:e,children:t})},{id:"calls",label:"Call\\
s/s",value:({recent:e})=>e.calls,render:({node:e,recent:t})=>s(I,{children:[s(sc,{values:e.series.calls})," ",Pe(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,render:({recent:e})=>Pe(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,render:({recent:e})=>je(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,
render:({recent:e})=>je(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,render:({node:e})=>Pe(
e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,render:({recent:e})=>Zn(e.memory)}],ic=({minutes:e,
overview:t})=>s(I,{children:[s("section",{"aria-labelledby":"cluster",children:[s("header",{children:[s("h2",{id:"cluste\\
r",children:"Cluster"}),s(ol,{minutes:e})]}),s(Lo,{overview:t,series:t.cluster})]}),s("section",{"aria-labelledby":"node\\
s",children:[s("header",{children:[s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"hint",children:"Typical values of\\
 the last minute"})]}),s(tl,{caption:"Nodes, with typical values of the last minute",columns:ip,rows:ll(t),keyOf:({node:n})=>n.
node,empty:"No nodes"})]})]});var ap=1e4,ac=({unreadable:e,value:t})=>s(I,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(fo,{text:uo(t)})]}),cp=({collection:e,collections:t,entries:n,hasMore:l})=>{let{path:o,query:i}=we(),a=JSON.
stringify(n.at(-1)?.key);return s(I,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(u=>s("a",{href:te(o,{collection:u}),"aria-current":u===e?"true":void 0,children:u},u))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:u,...h})=>s("div",
{children:[s("dt",{children:u}),s("dd",{children:s(ac,{...h})})]},JSON.stringify(u)))}),s("p",{class:"pages",children:[s(
"span",{children:i.after===void 0?null:s("a",{href:te(o,{collection:e}),children:"First page"})}),l?s("a",{href:te(o,{collection:e,
after:a}),children:"Next page"}):null]})]})},cc=({hasViews:e,name:t,sworm:n})=>{let{after:l,collection:o}=we().query,a=Re(
"contents",{sworm:n,name:t,collection:o,after:l},ap);return e&&a.data!==void 0&&"whyNot"in a.data?null:s(I,{children:[s(
"h3",{children:"Stored state"}),s(He,{live:a,children:u=>"whyNot"in u?s("p",{class:"hint sentence",children:u.whyNot}):s(
I,{children:[s(ac,{value:u.state,unreadable:u.unreadable}),u.collection===void 0?null:s(cp,{...u})]})})]})};var up=({ageMs:e,message:t,name:n,sworm:l,why:o})=>s("li",{children:[s("strong",{children:t})," to ",s(Nt,{sworm:l,name:n}),
" ",s("span",{class:"hint",children:["in ",l,", for ",je(e)]}),s("div",{children:o})]}),uc=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),fc=({firstSenders:e,oldest:t,pending:n,senders:l})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:Te(n,"pending send")}),s("ol",{class:"list",children:[t.
map((o,i)=>s(up,{...o},i)),s(uc,{count:n-t.length})]})]}),l===0?null:s("div",{children:[s("h3",{children:[Te(l,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:o,sworm:i},a)=>s("li",{children:[s(Nt,{sworm:i,name:o})," ",
s("span",{class:"hint",children:["in ",i]})]},a)),s(uc,{count:l-e.length})]})]})]});var fp=2e3,dp={down:"critical",waiting:"warning",moving:"warning"},tn=({children:e,label:t})=>s("div",{children:[s("dt",
{children:t}),s("dd",{children:e})]}),pp=(e,t=[])=>{let n=new Map;for(let{message:o}of t)n.set(o,(n.get(o)??0)+1);let l=[
...n].map(([o,i])=>i===1?o:\`\${i} × \${o}\`);return t.length<e&&l.push("…"),e===0?"empty":\`\${Te(e,"message")}: \${l.join(
", ")}\`},mp=({report:e})=>{let{aliases:t=[],aliveSince:n,groups:l=[],holder:o,keptBy:i,mailbox:a,metadata:u,timers:h=[],
type:f,waiting:y}=e;return s("dl",{class:"facts",children:[f===void 0?null:s(tn,{label:"Type",children:f}),y===void 0?null:
s(tn,{label:"Mailbox",children:pp(y,a)}),n===void 0?null:s(tn,{label:"State kept since",children:s(mt,{ms:n})}),i.length===
0?null:s(tn,{label:"Copies of its state",children:i.join(", ")}),t.length===0?null:s(tn,{label:"Other names",children:t.
join(", ")}),l.length===0?null:s(tn,{label:"Groups",children:l.join(", ")}),h.length===0?null:s(tn,{label:"Timers",children:h.
map(({atMs:g,everyMs:p,id:w,message:k})=>s("div",{children:[k," ",p===void 0?s(I,{children:["at ",s(mt,{ms:g})]}):\`every\\
 \${je(p)}\`]},w))}),u==null?null:s(tn,{label:"Metadata",children:s("pre",{children:JSON.stringify(u,null,2)})}),o===void 0?
null:s(tn,{label:"Epoch",children:o.epoch})]})},hp=({name:e,sworm:t,view:n})=>s(He,{live:ai({sworm:t,name:e,view:n}),children:l=>s(
"pre",{children:JSON.stringify(l,null,2)})}),_p=({candidates:e,holder:t,name:n,onDone:l,sworm:o})=>{let i=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(el),[a,u]=qe(""),h=i.includes(a)?a:i[0],f=(y,g={})=>async()=>{await Qt(y,{body:{sworm:o,name:n,
...g}}),l()};return s("div",{class:"actions",children:[h===void 0?null:s(I,{children:[s("label",{children:["Move to"," ",
s("select",{value:h,onChange:({currentTarget:{value:y}})=>u(y),children:i.map(y=>s("option",{value:y,children:y},y))})]}),
s(Gt,{label:"Move",question:\`Move \${n} to \${h}?\`,act:f("move",{node:h})})]}),s(Gt,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:f("restart")}),s(Gt,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:f("end"),isDangerous:!0})]})},dc=({name:e,sworm:t})=>{let[n,l]=qe(0),o=Re("why",{sworm:t,
name:e},fp,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("h2",{id:"process",children:e}),
s("span",{class:"hint",children:["in ",t]})]}),s(He,{live:o,children:i=>s(I,{children:[s("p",{class:"place",children:[s(
un,{level:dp[i.status]??"ok",children:i.status})," ",i.holder===void 0?null:s(I,{children:["on ",s(pt,{node:i.holder.node})]}),
i.status!=="moving"||i.pendingMove===void 0?null:s(I,{children:[", moves to ",s(pt,{node:i.pendingMove})]})]}),s("p",{children:[
s("strong",{children:"Why there?"})," ",i.why]}),i.holder===void 0?null:s(_p,{...i,name:e,sworm:t,onDone:()=>l(a=>a+1)}),
i.sends===void 0?null:s(fc,{...i.sends}),s("div",{class:"columns",children:[s("div",{hidden:i.history.length===0,children:[
s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:i.history.toReversed().map(({atMs:a,what:u})=>s(
"li",{children:[s(mt,{ms:a})," ",s("span",{children:u})]},\`\${a} \${u}\`))})]}),s("div",{children:[s("h3",{children:"Detail\\
s"}),s(mp,{report:i})]})]}),i.views?.map(a=>s("div",{children:[s("h3",{children:["View “",a,"”"]}),s(hp,{name:e,sworm:t,
view:a})]},a)),s(cc,{name:e,sworm:t,hasViews:(i.views?.length??0)>0})]})})]})};var Xs=5e3,pc=100,gp=1e3,mc="results",hc=()=>[...document.querySelectorAll(\`#\${mc} a.name\`)],_c=()=>{let{path:[e],query:t}=we(),
n=Ot(null),l=e==="processes";dt(()=>{let a=u=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");u.
key!=="/"||h||u.ctrlKey||u.metaKey||(u.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let o=a=>Rt(te(["processes"],{text:a,sworm:l?t.sworm:void 0}),l),i=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),hc()[0]?.focus())};return s("form",{role:"search",onSubmit:a=>{a.preventDefault(),
l&&Rt(te(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:l?t.text??"":"",onInput:({currentTarget:{value:a}})=>o(a),
onKeyDown:i})})},yp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=hc(),l=n.indexOf(
document.activeElement)+t;l<0?document.querySelector("[role=search] input").focus():n[l]?.focus()},vp=({sworm:e,text:t})=>{
let n=Re("stored",{sworm:e,prefix:t,limit:pc},Xs),l=n.data?.names.filter(({isAsleep:o})=>o)??[];return n.error!==void 0?
s("p",{class:"error",children:["The store of ",e,": ",n.error]}):l.length===0?null:s(I,{children:[s("h3",{children:["Asl\\
eep in ",e]}),s("ol",{class:"list",children:l.map(({name:o})=>s("li",{children:s(Nt,{class:"name",name:o,sworm:e})},o))})]})},
wp=({isPartial:e,matches:t,names:n})=>s(I,{children:[s("p",{class:"hint",role:"status",children:[t===0?"No process in me\\
mory has such a name":Te(t,"process","processes"),t===gp?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",
e?". There are too many names to search all of them: type the whole name":""]}),s("table",{children:[s("caption",{class:"\\
unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"col",children:"Name"}),s("th",{scope:"\\
col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"Sworm"}),s("th",{scope:"col",children:"\\
Node"})]})}),s("tbody",{id:mc,onKeyDown:yp,children:n.map(({name:l,node:o,sworm:i,type:a})=>s("tr",{children:[s("td",{children:s(
Nt,{class:"name",name:l,sworm:i})}),s("td",{class:"minor",children:a}),s("td",{class:"minor",children:i}),s("td",{children:s(
pt,{node:o})})]},JSON.stringify([i,l])))})]})]}),bp=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n} (\${t} in m\\
emory, \${e} asleep)\`,gc=()=>{let{query:e}=we(),{sworm:t="",text:n=""}=e,l=Re("find",{text:n,sworm:t,limit:pc},Xs),{data:o=[]}=Re(
"sworms",{},Xs),i=o.filter(u=>u.isStored&&(t===""||u.sworm===t));dt(()=>{if(e.open===void 0||l.isStale||l.data===void 0)
return;let[u]=l.data.names;Rt(te(["processes"],{text:n,sworm:t}),!0),u!==void 0&&Rt(Xn(u.sworm,u.name))},[e.open,l.data]);
let a=u=>Rt(te(["processes"],{text:n,sworm:u}),!0);return s("section",{"aria-labelledby":"processes",children:[s("header",
{children:[s("h2",{id:"processes",children:"Processes"}),s("label",{children:["in"," ",s("select",{value:t,onChange:({currentTarget:{
value:u}})=>a(u),children:[s("option",{value:"",children:"all sworms"}),o.map(u=>s("option",{value:u.sworm,children:bp(u)},
u.sworm))]})]})]}),s(He,{live:l,children:u=>s(wp,{...u})}),i.map(({sworm:u})=>s(vp,{sworm:u,text:n},u))]})};var Sp=3e3,yc={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},vc={node:"",
process:"processes",execution:"workflows"},kp=(e,{data:t})=>{let[n="",l="",o=""]=e.path,i=ws(e);return n==="messages"?s(
Ti,{minutes:i}):n==="processes"?s(gc,{}):n==="process"?s(dc,{sworm:l,name:o},\`\${l}/\${o}\`):n==="workflows"?s(vi,{chosen:l}):
n==="execution"?s(bi,{workflow:l,id:o},\`\${l}/\${o}\`):n==="events"?s(ui,{}):t===void 0?null:n==="node"?s(rc,{id:l,overview:t,
minutes:i},l):s(ic,{overview:t,minutes:i})},xp=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),ri(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),Rp=e=>{let t=Ot(null),n=Ot(e);return dt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Ep=({onToken:e})=>{let t=we(),[n=""]=t.path,l=Rp(t.path.join("/")),i=Re("overview",{minutes:n===
""||n==="node"?ws(t):1},Sp),a=[...t.path.slice(1),yc[vc[n]??n],"Sworm"];return dt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s(I,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(yc).map(([u,h])=>s("a",{href:te([u]),"aria-current":u===(vc[n]??n)?"page":void 0,children:h},u))}),
s(_c,{})]}),i.needsToken?s(xp,{onToken:e}):s(I,{children:[s(ki,{live:i}),s("main",{ref:l,tabIndex:-1,children:kp(t,i)})]})]})},
Tp=()=>{let[e,t]=qe(0);return s(Ep,{onToken:()=>t(e+1)},e)};Gr(s(Tp,{}),document.body);})();
`
