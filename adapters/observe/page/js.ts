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
"use strict";(()=>{var Zl,fe,Or,qc,an,Ar,Nr,Dr,Zo,ql,kl,Fr,ts,Xo,es,jc,Yl={},Jl=[],Kc=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
Xl=Array.isArray;function Jt(e,t){for(var n in t)e[n]=t[n];return e}function ns(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Yc(e,t,n){var l,o,i,a={};for(i in t)i=="key"?l=t[i]:i=="ref"?o=t[i]:a[i]=t[i];if(arguments.length>2&&(a.children=
arguments.length>3?Zl.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)a[i]===void 0&&
(a[i]=e.defaultProps[i]);return jl(e,a,l,o,null)}function jl(e,t,n,l,o){var i={type:e,props:t,key:n,ref:l,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:o??++Or,__i:-1,__u:0};return o==null&&fe.vnode!=null&&fe.vnode(i),i}function I(e){return e.children}function Kl(e,t){this.props=e,this.context=t}function Sn(e,t){if(t==null)return e.__?Sn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?Sn(e):null}function Jc(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,l=[],o=[],i=Jt({},t);i.__v=t.__v+1,fe.vnode&&fe.
vnode(i),ls(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,l,n??Sn(t),!!(32&t.__u),o),i.__v=t.__v,i.__.__k[i.__i]=
i,Ir(l,i,o),t.__e=t.__=null,i.__e!=n&&Hr(i)}}function Hr(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),Hr(e)}function Lr(e){(!e.__d&&(e.__d=!0)&&
an.push(e)&&!Ql.__r++||Ar!=fe.debounceRendering)&&((Ar=fe.debounceRendering)||Nr)(Ql)}function Ql(){try{for(var e,t=1;an.
length;)an.length>t&&an.sort(Dr),e=an.shift(),t=an.length,Jc(e)}finally{an.length=Ql.__r=0}}function Vr(e,t,n,l,o,i,a,u,h,p,y){
var g,d,w,x,P,O,D=l&&l.__k||Jl,S=t.length;for(h=Qc(n,t,D,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(d=w.__i!=-1&&D[w.__i]||Yl,
w.__i=g,O=ls(e,w,d,o,i,a,u,h,p,y),x=w.__e,w.ref&&d.ref!=w.ref&&(d.ref&&os(d.ref,null,w),y.push(w.ref,w.__c||x,w)),P==null&&
x!=null&&(P=x),4&w.__u?(h=$r(w,h,e),d.__e&&(d.__e=null)):typeof w.type=="function"&&O!==void 0?h=O:x&&(h=x.nextSibling),
w.__u&=-7);return n.__e=P,h}function Qc(e,t,n,l,o){var i,a,u,h,p,y=n.length,g=y,d=0;for(e.__k=new Array(o),i=0;i<o;i++)(a=
t[i])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a=="string"||typeof a=="number"||typeof a=="bigint"||a.constructor==
String?a=e.__k[i]=jl(null,a,null,null,null):Xl(a)?a=e.__k[i]=jl(I,{children:a},null,null,null):a.constructor===void 0&&a.
__b>0?a=e.__k[i]=jl(a.type,a.props,a.key,a.ref?a.ref:null,a.__v):e.__k[i]=a,h=i+d,a.__=e,a.__b=e.__b+1,u=null,(p=a.__i=Zc(
a,n,h,g))!=-1&&(g--,(u=n[p])&&(u.__u|=2)),u==null||u.__v==null?(p==-1&&(o>y?d--:o<y&&d++),typeof a.type!="function"&&(a.
__u|=4)):p!=h&&(p==h-1?d--:p==h+1?d++:(p>h?d--:d++,a.__u|=4))):e.__k[i]=null;if(g)for(i=0;i<y;i++)(u=n[i])!=null&&(2&u.__u)==
0&&(u.__e==l&&(l=Sn(u)),Ur(u,u));return l}function $r(e,t,n){var l,o;if(typeof e.type=="function"){for(l=e.__k,o=0;l&&o<
l.length;o++)l[o]&&(l[o].__=e,t=$r(l[o],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=Sn(e)),t=n.insertBefore(e.
__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Zc(e,t,n,l){var o,i,a,u=e.key,h=e.type,p=t[n],y=p!=null&&(2&p.__u)==0;if(p===null&&u==null||y&&u==p.key&&h==p.type)
return n;if(l>(y?1:0)){for(o=n-1,i=n+1;o>=0||i<t.length;)if((p=t[a=o>=0?o--:i++])!=null&&(2&p.__u)==0&&u==p.key&&h==p.type)
return a}return-1}function Pr(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Kc.test(t)?n:n+
"px"}function Gl(e,t,n,l,o){var i,a;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&
(e.style.cssText=l=""),l)for(t in l)n&&t in n||Pr(e.style,t,"");if(n)for(t in n)l&&n[t]==l[t]||Pr(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")i=t!=(t=t.replace(Fr,"$1")),a=t.toLowerCase(),t=a in e||t=="onFocusOut"||t=="onFocusIn"?a.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+i]=n,n?l?n[kl]=l[kl]:(n[kl]=ts,e.addEventListener(t,i?es:Xo,i)):e.removeEventListener(t,i?es:Xo,i);else{
if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function Cr(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[ql]==null)t[ql]=ts++;else if(t[ql]<
n[kl])return;return n(fe.event?fe.event(t):t)}}}function ls(e,t,n,l,o,i,a,u,h,p){var y,g,d,w,x,P,O,D,S,F,M,G,A,Y,q,Q,z=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),i=[u=t.__e=n.__e]),(y=fe.__b)&&y(t);e:if(typeof z==
"function"){g=a.length;try{if(S=t.props,F=z.prototype&&z.prototype.render,M=(y=z.contextType)&&l[y.__c],G=y?M?M.props.value:
y.__:l,n.__c?D=(d=t.__c=n.__c).__=d.__E:(F?t.__c=d=new z(S,G):(t.__c=d=new Kl(S,G),d.constructor=z,d.render=eu),M&&M.sub(
d),d.state||(d.state={}),d.__n=l,w=d.__d=!0,d.__h=[],d._sb=[]),F&&d.__s==null&&(d.__s=d.state),F&&z.getDerivedStateFromProps!=
null&&(d.__s==d.state&&(d.__s=Jt({},d.__s)),Jt(d.__s,z.getDerivedStateFromProps(S,d.__s))),x=d.props,P=d.state,d.__v=t,w)
F&&z.getDerivedStateFromProps==null&&d.componentWillMount!=null&&d.componentWillMount(),F&&d.componentDidMount!=null&&d.
__h.push(d.componentDidMount);else{if(F&&z.getDerivedStateFromProps==null&&S!==x&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(
S,G),t.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(S,d.__s,G)===!1){t.__v!=n.__v&&(d.props=
S,d.state=d.__s,d.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(R){R&&(R.__=t)}),Jl.push.apply(d.__h,d._sb),d._sb=
[],d.__h.length&&a.push(d),u=Sn(n);break e}d.componentWillUpdate!=null&&d.componentWillUpdate(S,d.__s,G),F&&d.componentDidUpdate!=
null&&d.__h.push(function(){d.componentDidUpdate(x,P,O)})}if(d.context=G,d.props=S,d.__P=e,d.__e=!1,A=fe.__r,Y=0,F)d.state=
d.__s,d.__d=!1,A&&A(t),y=d.render(d.props,d.state,d.context),Jl.push.apply(d.__h,d._sb),d._sb=[];else do d.__d=!1,A&&A(t),
y=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++Y<25);d.state=d.__s,d.getChildContext!=null&&(l=Jt(Jt(
{},l),d.getChildContext())),F&&!w&&d.getSnapshotBeforeUpdate!=null&&(O=d.getSnapshotBeforeUpdate(x,P)),q=y!=null&&y.type===
I&&y.key==null?zr(y.props.children):y,u=Vr(e,Xl(q)?q:[q],t,n,l,o,i,a,u,h,p),d.base=t.__e,t.__u&=-161,d.__h.length&&a.push(
d),D&&(d.__E=d.__=null)}catch(R){if(a.length=g,t.__v=null,h||i!=null){if(R.then){for(t.__u|=h?160:128;u&&u.nodeType==8&&
u.nextSibling;)u=u.nextSibling;i!=null&&(i[i.indexOf(u)]=null),t.__e=u}else if(i!=null)for(Q=i.length;Q--;)ns(i[Q])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),R.then||Wr(t),fe.__e(R,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):u=t.__e=Xc(n.__e,t,n,l,o,i,a,h,p);return(y=fe.diffed)&&y(t),128&t.__u?void 0:u}function Wr(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Wr))}function Ir(e,t,n){for(var l=0;l<n.length;l++)os(n[l],n[++l],n[++l]);fe.__c&&fe.__c(t,e),e.some(
function(o){try{e=o.__h,o.__h=[],e.some(function(i){i.call(o)})}catch(i){fe.__e(i,o.__v)}})}function zr(e){return typeof e!=
"object"||e==null||e.__b>0?e:Xl(e)?e.map(zr):e.constructor!==void 0?null:Jt({},e)}function Xc(e,t,n,l,o,i,a,u,h){var p,y,
g,d,w,x,P,O=n.props||Yl,D=t.props,S=t.type;if(S=="svg"?o="http://www.w3.org/2000/svg":S=="math"?o="http://www.w3.org/199\\
8/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i!=null){for(p=0;p<i.length;p++)if((w=i[p])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,i[p]=null;break}}if(e==null){if(S==null)return document.createTextNode(D);e=document.
createElementNS(o,S,D.is&&D),u&&(fe.__m&&fe.__m(t,i),u=!1),i=null}if(S==null)O===D||u&&e.data==D||(e.data=D);else{if(i=S==
"textarea"&&D.defaultValue!=null?null:i&&Zl.call(e.childNodes),!u&&i!=null)for(O={},p=0;p<e.attributes.length;p++)O[(w=e.
attributes[p]).name]=w.value;for(p in O)w=O[p],p=="dangerouslySetInnerHTML"?g=w:p=="children"||p in D||p=="value"&&"defa\\
ultValue"in D||p=="checked"&&"defaultChecked"in D||Gl(e,p,null,w,o);for(p in D)w=D[p],p=="children"?d=w:p=="dangerouslyS\\
etInnerHTML"?y=w:p=="value"?x=w:p=="checked"?P=w:u&&typeof w!="function"||O[p]===w||Gl(e,p,w,O[p],o);if(y)u||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),Vr(t.type=="template"?e.content:
e,Xl(d)?d:[d],t,n,l,S=="foreignObject"?"http://www.w3.org/1999/xhtml":o,i,a,i?i[0]:n.__k&&Sn(n,0),u,h),i!=null)for(p=i.length;p--;)
ns(i[p]);u&&S!="textarea"||(p="value",S=="progress"&&x==null?e.removeAttribute("value"):x!=null&&(x!==e[p]||S=="progress"&&
!x||S=="option"&&x!=O[p])&&Gl(e,p,x,O[p],o),p="checked",P!=null&&P!=e[p]&&Gl(e,p,P,O[p],o))}return e}function os(e,t,n){
try{if(typeof e=="function"){var l=typeof e.__u=="function";l&&e.__u(),l&&t==null||(e.__u=e(t))}else e.current=t}catch(o){
fe.__e(o,n)}}function Ur(e,t,n){var l,o;if(fe.unmount&&fe.unmount(e),(l=e.ref)&&(l.current&&l.current!=e.__e||os(l,null,
t)),(l=e.__c)!=null){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(i){fe.__e(i,t)}l.base=l.__P=l.__n=null}
if(l=e.__k)for(o=0;o<l.length;o++)l[o]&&Ur(l[o],t,n||typeof e.type!="function");n||ns(e.__e),e.__c=e.__=e.__e=void 0}function eu(e,t,n){
return this.constructor(e,n)}function Br(e,t,n){var l,o,i,a;t==document&&(t=document.documentElement),fe.__&&fe.__(e,t),
o=(l=typeof n=="function")?null:n&&n.__k||t.__k,i=[],a=[],ls(t,e=(!l&&n||t).__k=Yc(I,null,[e]),o||Yl,Yl,t.namespaceURI,!l&&
n?[n]:o?null:t.firstChild?Zl.call(t.childNodes):null,i,!l&&n?n:o?o.__e:t.firstChild,l,a),Ir(i,e,a),e.props.children=null}Zl=Jl.slice,fe={__e:function(e,t,n,l){for(var o,i,a;t=t.__;)if((o=t.__c)&&!o.__)try{if((i=o.constructor)&&i.getDerivedStateFromError!=
null&&(o.setState(i.getDerivedStateFromError(e)),a=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,l||{}),a=o.__d),
a)return o.__E=o}catch(u){e=u}throw e}},Or=0,qc=function(e){return e!=null&&e.constructor===void 0},Kl.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Jt({},this.state),typeof e=="function"&&(e=
e(Jt({},n),this.props)),e&&Jt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),Lr(this))},Kl.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),Lr(this))},Kl.prototype.render=I,an=[],Nr=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,Dr=function(e,t){return e.__v.__b-t.__v.__b},Ql.__r=0,Zo=Math.random().
toString(8),ql="__d"+Zo,kl="__a"+Zo,Fr=/(PointerCapture)$|Capture$/i,ts=0,Xo=Cr(!1),es=Cr(!0),jc=0;var Qn,Ee,ss,Gr,to=0,Xr=[],Ce=fe,qr=Ce.__b,jr=Ce.__r,Kr=Ce.diffed,Yr=Ce.__c,Jr=Ce.unmount,Qr=Ce.__;function no(e,t){Ce.__h&&
Ce.__h(Ee,e,to||t),to=0;var n=Ee.__H||(Ee.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function qe(e){
return to=1,tu(ni,e)}function tu(e,t,n){var l=no(Qn++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):ni(void 0,t),function(u){var h=l.
__N?l.__N[0]:l.__[0],p=l.t(h,u);h!==p&&(l.__N=[p,l.__[1]],l.__c.setState({}))}],l.__c=Ee,!Ee.__f)){var o=function(u,h,p){
if(!l.__c.__H)return!0;var y=!1,g=l.__c.props!==u;if(l.__c.__H.__.some(function(w){if(w.__N){y=!0;var x=w.__[0];w.__=w.__N,
w.__N=void 0,x!==w.__[0]&&(g=!0)}}),i){var d=i.call(this,u,h,p);return y?d||g:d}return!y||g};Ee.__f=!0;var i=Ee.shouldComponentUpdate,
a=Ee.componentWillUpdate;Ee.componentWillUpdate=function(u,h,p){if(this.__e){var y=i;i=void 0,o(u,h,p),i=y}a&&a.call(this,
u,h,p)},Ee.shouldComponentUpdate=o}return l.__N||l.__}function pt(e,t){var n=no(Qn++,3);!Ce.__s&&ti(n.__H,t)&&(n.__=e,n.
u=t,Ee.__H.__h.push(n))}function Ut(e){return to=5,kn(function(){return{current:e}},[])}function kn(e,t){var n=no(Qn++,7);return ti(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function ei(){var e=no(Qn++,11);if(!e.__){for(var t=Ee.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function nu(){for(var e;e=Xr.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(eo),
t.__h.some(rs),t.__h=[]}catch(n){t.__h=[],Ce.__e(n,e.__v)}}}Ce.__b=function(e){Ee=null,qr&&qr(e)},Ce.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),Qr&&Qr(e,t)},Ce.__r=function(e){jr&&jr(e),Qn=0;var t=(Ee=e.__c).__H;t&&(ss===Ee?(t.__h=
[],Ee.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(eo),t.__h.some(rs),t.__h=[],Qn=0)),
ss=Ee},Ce.diffed=function(e){Kr&&Kr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(Xr.push(t)!==1&&Gr===Ce.requestAnimationFrame||
((Gr=Ce.requestAnimationFrame)||lu)(nu)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),ss=Ee=null},Ce.__c=function(e,t){
t.some(function(n){try{n.__h.some(eo),n.__h=n.__h.filter(function(l){return!l.__||rs(l)})}catch(l){t.some(function(o){o.
__h&&(o.__h=[])}),t=[],Ce.__e(l,n.__v)}}),Yr&&Yr(e,t)},Ce.unmount=function(e){Jr&&Jr(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(l){try{eo(l)}catch(o){t=o}}),n.__H=void 0,t&&Ce.__e(t,n.__v))};var Zr=typeof requestAnimationFrame=="funct\\
ion";function lu(e){var t,n=function(){clearTimeout(l),Zr&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);Zr&&
(t=requestAnimationFrame(n))}function eo(e){var t=Ee,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Ee=t}function rs(e){
var t=Ee;e.__c=e.__(),Ee=t}function ti(e,t){return!e||e.length!==t.length||t.some(function(n,l){return n!==e[l]})}function ni(e,t){
return typeof t=="function"?t(e):t}var is=new Intl.NumberFormat("en",{maximumFractionDigits:0}),as=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
ou=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),su=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),ru=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),iu=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),au="–",cs=e=>t=>t==null?au:e(t),Fe=cs(e=>Math.abs(e)<10?
as.format(e):is.format(e)),je=cs(e=>e<1e3?\`\${Fe(e)} ms\`:e<6e4?\`\${as.format(e/1e3)} s\`:\`\${is.format(e/6e4)} min\`),xn=e=>{
if(e<6e4)return je(Math.max(0,e));let t=i=>Math.floor(e/i),[n,l,o]=[t(1e3),t(6e4),t(36e5)];return o===0?\`\${l} min \${n%60}\\
 s\`:o<24?\`\${o} h \${l%60} min\`:\`\${t(864e5)} d \${o%24} h\`},Zn=cs(e=>e<2**30?\`\${Fe(e/2**20)} MiB\`:\`\${as.format(e/2**30)} Gi\\
B\`),Bt=e=>ou.format(e),li=e=>su.format(e),lo=e=>ru.format(e),oo=e=>iu.format(e),Ae=(e,t,n=\`\${t}s\`)=>\`\${is.format(e)} \${e===
1?t:n}\`;var oi="sworm token",us=sessionStorage.getItem(oi)??"",si=e=>{us=e,sessionStorage.setItem(oi,e)},xl=class extends Error{},
so=e=>e instanceof TypeError?"The node does not respond":e.message,Qt=async(e,{body:t,signal:n}={})=>{let l=us===""?{}:{
authorization:\`Bearer \${us}\`};t!==void 0&&(l["content-type"]="application/json");let o=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},i=await fetch(e,{headers:l,...o,...n===void 0?{}:{signal:n}});if(i.ok)return i;let{error:a}=await i.json().
catch(()=>({})),u=a??\`The node responded with status \${i.status}\`;throw i.status===401?new xl(u):new Error(u)},Tl=(e,t)=>{
let n=Object.entries(t).filter(([,o])=>o!==void 0&&o!==""),l=new URLSearchParams(n.map(([o,i])=>[o,String(i)])).toString();
return l===""?e:\`\${e}?\${l}\`};var cu=2e3,uu=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},ri=(e,t,n,l)=>{
let[{of:o,...i},a]=qe({});return pt(()=>uu(async u=>{let h=p=>{u.aborted||a({data:p,of:e})};for(;!u.aborted;){try{await l(
await Qt(e,{signal:u}),h)}catch(p){if(u.aborted)return;a(({data:y,of:g=e})=>({...y===void 0?{}:{data:y,of:g},error:so(p),
needsToken:p instanceof xl}))}await new Promise(p=>setTimeout(p,t))}}),[e,t,n]),{...i,isStale:o!==e}},Le=(e,t,n,l=0)=>ri(
Tl(e,t),n,l,async(o,i)=>i(await o.json())),fu=/^event: (\\w+)\\ndata: (.*)$/ms,ii=e=>ri(Tl("view",e),cu,0,async({body:t},n)=>{
let l=t.pipeThrough(new TextDecoderStream).getReader(),o="";for(let i=await l.read();!i.done;i=await l.read()){let a=(o+
i.value).split(\`

\`);o=a.pop();for(let u of a){let[,h,p]=fu.exec(u)??[];if(h==="value"&&n(JSON.parse(p)),h==="end")throw new Error(JSON.parse(
p))}}});var pu=e=>{try{return decodeURIComponent(e)}catch{return e}},du=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(pu),query:Object.fromEntries(new URLSearchParams(n))}},te=(e,t={})=>Tl(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),ro=e=>te(["node",e]),Xn=(e,t)=>te(["process",e,t]),xt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},we=()=>{let[e,t]=qe(location.hash);return pt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),du(
e)};var mu=0;function s(e,t,n,l,o,i){t||(t={});var a,u,h=t;if("ref"in h)for(u in h={},t)u=="ref"?a=t[u]:h[u]=t[u];var p={type:e,props:h,
key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--mu,__i:-1,__u:0,__source:o,__self:i};if(typeof e==
"function"&&(a=e.defaultProps))for(u in a)h[u]===void 0&&(h[u]=a[u]);return fe.vnode&&fe.vnode(p),p}var dt=({node:e})=>s("a",{href:ro(e),children:e}),Ct=({class:e,name:t,sworm:n})=>s("a",{class:e,href:Xn(n,t),children:t}),
cn=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),mt=({ms:e})=>{let t=lo(e)===lo(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:oo(e),children:t?Bt(e):\`\${lo(e)}, \${Bt(e)}\`})},He=({children:e,live:{data:t,
error:n}})=>s(I,{children:[n===void 0?null:s("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?s("p",{class:"\\
empty",children:"Loading…"}):null:e(t)]});var hu=2e3,_u=100,ai={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},gu={warning:"warning",error:"critical"},yu=({
atMs:e,count:t,level:n,names:l,node:o,sworm:i,text:a,untilMs:u})=>{let h=i===void 0,[p]=l,y=h?ro(o):l.length===1?Xn(i,p):
void 0;return s("li",{children:[s(mt,{ms:u}),s("div",{children:[n==="info"?null:s(cn,{level:gu[n],children:n})," ",y===void 0?
a:s("a",{href:y,children:a})," ",h?null:s("small",{children:["on ",s(dt,{node:o})]}),t>1&&Bt(e)!==Bt(u)?s("small",{children:[
", since ",Bt(e)]}):null,h||l.length<2?null:s("div",{class:"names",children:[l.map(g=>s(Ct,{name:g,sworm:i},g)),t>l.length?
s("small",{children:["and ",Ae(t-l.length,"other")]}):null]})]})]})},vu=({atMs:e,kind:t,node:n,sworm:l="",text:o})=>[e,n,
t,l,o].join(" "),ci=()=>{let{query:{before:e,group:t=""}}=we(),n=ai[t]?.kinds.join()??"",l=Le("happened",{kinds:n,before:e,
limit:_u},hu);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"events",children:"\\
Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(ai).map(([o,{label:i}])=>s("a",
{href:te(["events"],{group:o}),"aria-current":o===t?"true":void 0,children:i},o))})]}),s(He,{live:l,children:({events:o,
next:i})=>s(I,{children:[o.length===0?s("p",{class:"empty",children:"Nothing happened"}):null,s("ol",{class:"list timeli\\
ne",children:o.map(a=>s(yu,{...a},vu(a)))}),s("p",{class:"pages",children:[e===void 0?null:s("a",{href:te(["events"],{group:t}),
children:"Latest events"}),i===void 0?null:s("a",{href:te(["events"],{group:t,before:i}),children:"Earlier events"})]})]})})]})};var Gt=({act:e,disabled:t=!1,isDangerous:n=!1,label:l,question:o})=>{let i=Ut(null),[a,u]=qe(),[h,p]=qe(!1),y=async()=>{
p(!0);try{await e()}catch(d){u(so(d))}p(!1)};return s(I,{children:[s("button",{type:"button",disabled:t||h,onClick:()=>{
u(void 0),i.current.showModal()},children:h?\`\${l}…\`:l}),s("dialog",{ref:i,children:s("form",{method:"dialog",children:[
s("p",{children:o}),s("button",{type:"submit",children:"Cancel"})," ",s("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:l})]})}),a===void 0?null:s("p",{class:"error",role:"alert",children:a})]})};var io=200,wu=80,bu=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,ao=e=>{let t=JSON.stringify(e,bu,
2)??"",n=t.replace(/\\n */g," ");return n.length<=wu?n:t},ui=(e,t,n)=>\`\${Fe(Math.min(e+1,n))}–\${Fe(Math.min(e+t,n))} of\\
 \${Fe(n)}\`,co=({text:e})=>{let t=kn(()=>e.split(\`
\`),[e]),[n,l]=qe(0),o=n<t.length?n:0,i=o+io;return s(I,{children:[s("pre",{class:"code",children:t.slice(o,i).join(\`
\`)},o),t.length<=io?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:o===0,onClick:()=>l(o-io),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",ui(o,io,t.length)]}),s("button",{type:"button",disabled:i>=t.length,
onClick:()=>l(i),children:"Next"})]})]})},uo=({count:e,size:t})=>{let{path:n,query:l}=we(),o=Number(l.from??0),i=a=>te(n,
{...l,from:a>0?a:void 0});return o===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:o===0?null:s("a",{href:i(
o-t),children:"Previous page"})}),s("span",{class:"hint",children:ui(o,t,e)}),s("span",{children:o+t>=e?null:s("a",{href:i(
o+t),children:"Next page"})})]})};var Su=e=>{try{return ao(JSON.parse(e))}catch{return e}},ps=({id:e,isCut:t,text:n})=>{let{path:l,query:o}=we();return n===
void 0?s("p",{class:"hint",children:"Hidden: an earlier release has stored it, and it may contain secrets"}):s(I,{children:[
s(co,{text:t?\`\${n}…\`:Su(n)}),t?s("a",{href:te(l,{...o,whole:e}),children:"Show all"}):null]})},ku=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],ds=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let l=ku.find(([o])=>o.test(n));return l===void 0?{name:n,
kind:e?"compensation":t}:{name:l[0].exec(n)[1],kind:l[1]}},xu=({step:e})=>{let{kind:t,name:n}=ds(e),l=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:te(["execution",n,l]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${l.slice(0,8)}\`:null,e.attempts===1?null:\`, \${Ae(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s(I,{children:[", until ",s(mt,{ms:e.untilMs})]})]})]})},fs=({endMs:e,outcome:t,startMs:n},l)=>Math.max(n,e??
(t==="abandoned"?n:l)),Tu=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:l})=>{let{error:o,isEstimated:i,lastAttempts:a,outcome:u,
result:h,startMs:p}=l,y=d=>\`\${100*d/t}%\`,g=s(I,{children:[s(xu,{step:l}),s("span",{class:\`outcome \${u}\`,children:u}),s("\\
span",{class:"track",children:a.map((d,w)=>{let x=fs(d,n)-d.startMs;return s("i",{class:d.outcome,style:{left:y(d.startMs-
e),width:y(x)},title:\`\${oo(d.startMs)}: \${d.outcome}, \${xn(x)}\`},w)})}),s("span",{class:"took number",title:i?"Counted f\\
rom the step before it":void 0,children:u==="abandoned"?null:\`\${i?"≈ ":""}\${xn(fs(l,n)-p)}\`})]});return h===void 0&&o===
void 0?s("div",{class:"step",children:g}):s("details",{open:o!==void 0,children:[s("summary",{class:"step",children:g}),
s("dl",{class:"facts",children:Object.entries({"Last error":o,Result:h}).map(([d,w])=>w&&s("div",{class:w===o?"failure":
void 0,children:[s("dt",{children:d}),s("dd",{children:s(ps,{...w})})]},d))})]})},fi=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,l=Math.max(1,...t.map(o=>fs(o,e)-n));return s(I,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(mt,{ms:n}),s("span",{children:["+",xn(l/2)]}),s("sp\\
an",{children:["+",xn(l)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(o=>s("li",{children:s(Tu,{step:o,
axis:{fromMs:n,lengthMs:l,nowMs:e}})},o.index))})]})};var di=e=>e>=48&&e<=57,pi=(e,t)=>{let n=t;for(;n<e.length&&di(e.charCodeAt(n));)n++;return n},el=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let l=n;for(;l>0&&di(e.charCodeAt(l-1));)l--;let[o,i]=[pi(e,
l),pi(t,l)];if(o>l&&i>l&&o!==i)return o-i;let[a,u]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-u};var Ru=(e,t)=>typeof e=="string"&&typeof t=="string"?el(e,t):Number(e??-1)-Number(t??-1),Mu=(e,t,n)=>{let l=t.find(({id:i})=>i===
n.replace(/^-/,""));if(l===void 0)return e;let o=n.startsWith("-")?-1:1;return e.toSorted((i,a)=>o*Ru(l.value(i),l.value(
a)))},tl=({caption:e,columns:t,empty:n,keyOf:l,rows:o,sort:i=""})=>{let{path:a,query:u}=we(),h=u.sort??i,p=({id:d,isText:w})=>{
let[x,P]=w?[d,\`-\${d}\`]:[\`-\${d}\`,d];xt(te(a,{...u,sort:h===x?P:x}),!0)},y=d=>h===d?"ascending":h===\`-\${d}\`?"descending":"\\
none",g=({isMinor:d,isText:w})=>\`\${w?"":"number"} \${d?"minor":""}\`.trim();return o.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(d=>s("th",{scope:"\\
col",class:g(d),"aria-sort":y(d.id),children:s("button",{type:"button",onClick:()=>p(d),children:d.label})},d.id))})}),s(
"tbody",{children:Mu(o,t,h).map(d=>s("tr",{children:t.map(w=>s("td",{class:g(w),children:w.show(d)},w.id))},l(d)))})]})};var ms=5e3,hi={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},hs=({status:e})=>s("span",{class:\`status \${hi[e]}\`,children:e}),mi=(e,t,n)=>({id:e,label:t,value:l=>n(
l)??null,show:l=>n(l)===void 0?null:s(mt,{ms:n(l)})}),Eu=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,show:({
id:t,key:n,reason:l})=>s(I,{children:[s("a",{href:te(["execution",e,t]),children:n||t}),l===void 0?null:s("div",{class:"\\
error sentence",children:l})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,show:t=>s(hs,{...t})},{...mi("s\\
tarted","Started",t=>t.startedMs),isMinor:!0},{...mi("since","Since",t=>t.sinceMs),isMinor:!0}],_i=({executions:e,next:t,
workflow:n})=>s(tl,{caption:\`Executions of \${n}\`,columns:Eu(n),rows:e,keyOf:({id:l})=>l,empty:t===void 0?"No such execut\\
ion":"None among these"}),Au=({workflow:e})=>{let{path:t,query:{after:n,status:l}}=we();return s(He,{live:Le("executions",
{workflow:e,status:l,after:n},ms),children:o=>s(I,{children:[s(_i,{workflow:e,...o}),s("p",{class:"pages",children:[s("a",
{href:te(t,{status:l}),children:"Newest first"}),o.next===void 0?null:s("a",{href:te(t,{status:l,after:o.next}),children:"\\
Next page"})]})]})})},gi=(e,t)=>t===void 0?Object.values(e).reduce((n,l)=>n+l):e[t],Lu=({counts:e})=>{let{path:t,query:n}=we();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(hi)].map(([l,o])=>{let i=gi(
e,l);return s("a",{href:te(t,{status:l}),"aria-current":l===n.status?"true":void 0,children:[s("b",{class:i===0?"none":o,
children:Fe(i)})," ",l??"All"]},l)})})},Pu=({workflow:e})=>{let{path:t,query:{after:n,from:l,order:o,status:i}}=we();return s(
He,{live:Le("newest",{workflow:e,status:i,from:l},ms),children:({counts:a,error:u,executions:h,isComplete:p,listed:y,pageSize:g})=>s(
I,{children:[s(Lu,{counts:a}),u===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",u]}),
p?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),o==="id"||n!==void 0?s(Au,{workflow:e}):
s(I,{children:[s(_i,{workflow:e,executions:h}),s(uo,{count:y,size:g}),y>=gi(a,i)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:te(t,{status:i,order:"id"}),children:"List all by id"})]})]})]})})},Cu=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),xt(te(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),yi=({chosen:e})=>{let t=Le("workflows",{},ms),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(l=>s("a",{href:te(["workflows",l]),"aria-current":l===n?"true":void 0,children:l},l))}),n===void 0?
null:s(Cu,{workflow:n})]}),s(He,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(Pu,{workflow:n},n)})]})};var Ou=3e3,vi=({status:e})=>["Running","Suspended","Stuck"].includes(e),Nu=({found:e})=>{let{count:t,current:n,nowMs:l,pageSize:o,
sinceMs:i=l,startedMs:a,status:u}=e,{path:h}=we();return s("dl",{class:"summary",children:[s("div",{children:[s("dt",{children:"\\
Status"}),s("dd",{children:s(hs,{status:u})})]}),a===void 0?null:s(I,{children:[s("div",{children:[s("dt",{children:"Sta\\
rted"}),s("dd",{children:s(mt,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:xn((vi(e)?l:
i)-a)})]})]}),n.map(p=>{let{kind:y,name:g}=ds(p),d=te(h,{from:p.index-p.index%o});return s("div",{children:[s("dt",{class:"\\
sentence",children:[p.outcome==="waiting"?"waits for":p.outcome," ",y]}),s("dd",{children:t>o?s("a",{href:d,children:g}):
g})]},p.index)})]})},Du=({found:{error:e,payload:t,result:n,showsValues:l}})=>l?s("div",{class:"columns",children:Object.
entries({Payload:t,Result:n,Error:e}).map(([o,i])=>i&&s("div",{class:i===e?"failure":void 0,children:[s("h3",{children:o}),
s(ps,{...i})]},o))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe.layer the options \\
states: true and token"}),wi=({id:e,workflow:t})=>{let{from:n,whole:l}=we().query,[o,i]=qe(0),a=Le("timeline",{workflow:t,
id:e,from:n,whole:l},Ou,o),u=a.data?.key||e,h=p=>async()=>{await Qt(p,{body:{workflow:t,id:e}}),i(y=>y+1)};return s("sec\\
tion",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:te(["workflows",t]),children:t}),
" / ",u]}),a.data?.id===u?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!vi(a.data)?null:s("div",{class:"\\
actions",children:[s(Gt,{label:"Resume",question:\`Resume \${u}? A step at which it is stuck runs again.\`,act:h("resume"),
disabled:a.data.status==="Running"}),s(Gt,{label:"Interrupt",question:\`Interrupt \${u} and its children for good? Its com\\
pensations will run.\`,act:h("interrupt"),isDangerous:!0})]})]}),s(He,{live:a,children:p=>s(I,{children:[s(Nu,{found:p}),
p.reason?s("p",{class:"reason sentence",children:p.reason}):null,s("h3",{children:["Timeline ",s("small",{children:Ae(p.
count,"step")})]}),s(fi,{steps:p.steps,nowMs:p.nowMs}),s(uo,{count:p.count,size:p.pageSize}),s(Du,{found:p})]})})]})};var nl=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([l,o])=>[l,t(o)]))};var fo=e=>{let t=e[0]?.length??0,n=e.map(l=>l.findIndex(o=>o!==null)).filter(l=>l>=0);return Math.max(0,Math.min(...n,t-
12))};var Fu=6e4,Hu=3,Vu=50,$u=250,_s=e=>{let t=e.filter(n=>n!==null).sort((n,l)=>n-l);return t[t.length>>1]??null},Wu=e=>e.filter(
t=>t!==null).length>e.length/2?_s(e):null,Iu=({cordoned:e,isSilent:t,status:n},{lag:l,p99:o},i)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:l!==null&&l>$u?["warning","overloaded"]:o!==null&&o>i?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],bi={critical:0,warning:1,unknown:2,ok:3},ll=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Fu/e)),l=t.map(({series:a})=>nl(a,u=>u.slice(-n))),o=l.map(a=>nl(a,_s)),i=Math.max(Vu,(_s(o.map(({p99:a})=>a))??
0)*Hu);return t.map((a,u)=>{let h=o[u],[p,y]=Iu(a,nl(l[u],Wu),i);return{node:a,level:p,status:y,recent:h}}).sort((a,u)=>bi[a.
level]-bi[u.level]||el(a.node.node,u.node.node))};var zu={ok:"✓",warning:"!",critical:"✕"},gs=8,Uu=({nodes:e})=>s(I,{children:["Look at ",e.slice(0,gs).map(({node:{node:t},
status:n},l)=>s("span",{children:[l===0?"":", ",s(dt,{node:t})," (",n,")"]},t)),e.length>gs?\` and \${Ae(e.length-gs,"more\\
 node")}\`:null]}),Si=({live:{data:e,error:t}})=>{if(t!==void 0)return s("p",{class:"health critical",role:"alert",children:[
"✕ ",t]});if(e===void 0)return s("p",{class:"health",children:"Loading…"});let{findings:n,level:l,text:o}=e.health,i=ll(
e).filter(({level:u})=>u==="warning"||u==="critical"),a=l==="ok"&&i.length>0?"warning":l;return s("div",{class:\`health \${a}\`,
children:[s("p",{role:"status",children:[s("span",{"aria-hidden":"true",children:zu[a]})," ",i.length===0?o:l==="ok"?"":
\`\${o}. \`,i.length===0?null:s(Uu,{nodes:i})]}),n.length===0?null:s("details",{children:[s("summary",{children:"What is wr\\
ong, and what to do"}),s("ul",{children:n.map(({advice:u,condition:h,text:p})=>s("li",{children:[h===void 0?p:\`\${p} [\${h}\\
]\`,u===void 0?null:s("small",{children:u})]},p))})]})]})};var ki=[5,15,60],Bu=15,ys=({query:e})=>ki.find(t=>String(t)===e.minutes)??Bu,ol=({minutes:e})=>{let{path:t,query:n}=we();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:l}})=>xt(te(t,
{...n,minutes:l}),!0),children:ki.map(l=>s("option",{value:l,children:[l," minutes"]},l))})]})};var Gu=3e3,Rl={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},qu=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((o,i)=>o+i,0),
l=Object.entries(t).map(([o,i])=>\`\${Rl[o]}: \${je(i)}\`);return s("span",{class:"parts",title:l.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([o,i])=>s("i",{class:o,style:{width:\`\${i/
n*100}%\`}},o))}),Rl[e]]})},xi=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,show:({message:e,sworm:t,type:n})=>s(
I,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Calls",value:({
calls:e})=>e,show:({calls:e})=>Fe(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,show:({errors:e})=>s(
"span",{class:e>0?"bad":"",children:Fe(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,show:({mean:e})=>je(
e)},{id:"p99",label:"p99",value:({p99:e})=>e,show:({p99:e})=>je(e)},{id:"mostly",label:"Most of the time",isText:!0,value:({
mostly:e})=>Rl[e],show:e=>s(qu,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>Ti(e)?.node??"",show:e=>{
let t=Ti(e);return t===void 0?null:s(I,{children:[s(dt,{...t})," ",s("small",{children:je(t.p99)})]})}}],Ti=({nodes:e})=>e.
toSorted((t,n)=>n.p99-t.p99)[0],ju=(e,t)=>e.flatMap(n=>{let l=n.nodes.find(({node:o})=>o===t);return l===void 0?[]:[{...n,
...l,nodes:[]}]}),vs=({minutes:e,node:t})=>{let n=Le("messages",{minutes:e},Gu),l=t===void 0?xi:xi.filter(({id:o})=>o!==
"slowest");return s(He,{live:n,children:({messages:o,silent:i})=>s(I,{children:[s(tl,{caption:"Messages with their respo\\
nse times",columns:l,rows:t===void 0?o:ju(o,t),keyOf:({message:a,sworm:u,type:h})=>JSON.stringify([u,h,a]),sort:"-p99",empty:\`\\
No calls in the last \${Ae(e,"minute")}\`}),i.length>0&&t===void 0?s("p",{class:"hint",children:["Without the calls of ",i.
join(", "),", which sent no data"]}):null]})})},Ri=({minutes:e})=>s("section",{"aria-labelledby":"messages",children:[s(
"header",{children:[s("h2",{id:"messages",children:"Messages"}),s(ol,{minutes:e})]}),s(vs,{minutes:e})]});var Ku="uplot",Yu="u-hz",Ju="u-vt",Qu="u-title",Zu="u-wrap",Xu="u-under",ef="u-over",tf="u-axis",Mn="u-off",nf="u-select",
lf="u-cursor-x",of="u-cursor-y",sf="u-cursor-pt",rf="u-legend",af="u-live",cf="u-inline",uf="u-series",ff="u-marker",Mi="\\
u-label",pf="u-value",El="width",Al="height";var Ei="bottom",sl="left",ws="right",Hs="#000",Ai=Hs+"0",bs="mousemove",Li="mousedown",Ss="mouseup",Pi="mouseenter",Ci="\\
mouseleave",Oi="dblclick",df="resize",mf="scroll",Ni="change",go="dppxchange",Vs="--",pl=typeof window<"u",Ms=pl?document:
null,il=pl?window:null,hf=pl?navigator:null,ae,po;function Es(){let e=devicePixelRatio;ae!=e&&(ae=e,po&&Ls(Ni,po,Es),po=
matchMedia(\`(min-resolution: \${ae-.001}dppx) and (max-resolution: \${ae+.001}dppx)\`),En(Ni,po,Es),il.dispatchEvent(new CustomEvent(
go)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function As(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function be(e,t,n){e.style[t]=n+"px"}function Ot(e,t,n,l){let o=Ms.createElement(e);return t!=null&&ht(o,
t),n?.insertBefore(o,l),o}function Tt(e,t){return Ot("div",e,t)}var Di=new WeakMap;function qt(e,t,n,l,o){let i="transla\\
te("+t+"px,"+n+"px)",a=Di.get(e);i!=a&&(e.style.transform=i,Di.set(e,i),t<0||n<0||t>l||n>o?ht(e,Mn):As(e,Mn))}var Fi=new WeakMap;
function Hi(e,t,n){let l=t+n,o=Fi.get(e);l!=o&&(Fi.set(e,l),e.style.background=t,e.style.borderColor=n)}var Vi=new WeakMap;
function $i(e,t,n,l){let o=t+""+n,i=Vi.get(e);o!=i&&(Vi.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0)}var $s={passive:!0},_f={...$s,capture:!0};function En(e,t,n,l){t.addEventListener(
e,n,l?_f:$s)}function Ls(e,t,n,l){t.removeEventListener(e,n,$s)}pl&&Es();function Nt(e,t,n,l){let o;n=n||0,l=l||t.length-
1;let i=l<=2147483647;for(;l-n>1;)o=i?n+l>>1:_t((n+l)/2),t[o]<e?n=o:l=o;return e-t[n]<=t[l]-e?n:l}function da(e){return(n,l,o)=>{
let i=-1,a=-1;for(let u=l;u<=o;u++)if(e(n[u])){i=u;break}for(let u=o;u>=l;u--)if(e(n[u])){a=u;break}return[i,a]}}var ma=e=>e!=
null,ha=e=>e!=null&&e>0,wo=da(ma),gf=da(ha);function yf(e,t,n,l=0,o=!1){let i=o?gf:wo,a=o?ha:ma;[t,n]=i(e,t,n);let u=e[t],
h=e[t];if(t>-1)if(l==1)u=e[t],h=e[n];else if(l==-1)u=e[n],h=e[t];else for(let p=t;p<=n;p++){let y=e[p];a(y)&&(y<u?u=y:y>
h&&(h=y))}return[u??me,h??-me]}function bo(e,t,n,l){let o=zi(e),i=zi(t);e==t&&(o==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Zt:_a,u=o==1?_t:Rt,h=i==1?Rt:_t,p=u(a($e(e))),y=h(a($e(t))),g=al(n,p),d=al(n,y);return n==10&&(p<0&&(g=he(g,-p)),y<0&&(d=
he(d,-y))),l||n==2?(e=g*o,t=d*i):(e=wa(e,g),t=So(t,d)),[e,t]}function Ws(e,t,n,l){let o=bo(e,t,n,l);return e==0&&(o[0]=0),
t==0&&(o[1]=0),o}var Is=.1,Wi={mode:3,pad:Is},Pl={pad:0,soft:null,mode:0},vf={min:Pl,max:Pl};function yo(e,t,n,l){return ko(
n)?Ii(e,t,n):(Pl.pad=n,Pl.soft=l?0:null,Pl.mode=l?3:0,Ii(e,t,vf))}function re(e,t){return e??t}function wf(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Ii(e,t,n){let l=n.min,o=n.max,i=re(l.pad,
0),a=re(o.pad,0),u=re(l.hard,-me),h=re(o.hard,me),p=re(l.soft,me),y=re(o.soft,-me),g=re(l.mode,0),d=re(o.mode,0),w=t-e,x=Zt(
w),P=lt($e(e),$e(t)),O=Zt(P),D=$e(O-x);(w<1e-24||D>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&p!=me&&(i=0),d==2&&y!=-me&&(a=
0)));let S=w||P||1e3,F=Zt(S),M=al(10,_t(F)),G=S*(w==0?e==0?.1:1:i),A=he(wa(e-G,M/10),24),Y=e>=p&&(g==1||g==3&&A<=p||g==2&&
A>=p)?p:me,q=lt(u,A<Y&&e>=Y?Y:Dt(Y,A)),Q=S*(w==0?t==0?.1:1:a),z=he(So(t+Q,M/10),24),R=t<=y&&(d==1||d==3&&z>=y||d==2&&z<=
y)?y:-me,Z=Dt(h,z>R&&t<=R?R:lt(R,z));return q==Z&&q==0&&(Z=100),[q,Z]}var bf=new Intl.NumberFormat(pl?hf.language:"en-US"),
zs=e=>bf.format(e),gt=Math,_o=gt.PI,$e=gt.abs,_t=gt.floor,Ve=gt.round,Rt=gt.ceil,Dt=gt.min,lt=gt.max,al=gt.pow,zi=gt.sign,
Zt=gt.log10,_a=gt.log2,Sf=(e,t=1)=>gt.sinh(e)*t,ks=(e,t=1)=>gt.asinh(e/t),me=1/0;function Ui(e){return(Zt((e^e>>31)-(e>>
31))|0)+1}function Ps(e,t,n){return Dt(lt(e,t),n)}function ga(e){return typeof e=="function"}function ne(e){return ga(e)?
e:()=>e}var kf=()=>{},ya=e=>e,va=(e,t)=>t,xf=e=>null,Bi=e=>!0,Gi=(e,t)=>e==t,Tf=/\\.\\d*?(?=9{6,}|0{6,})/gm,An=e=>{if(Sa(e)||
fn.has(e))return e;let t=\`\${e}\`,n=t.match(Tf);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,i]=t.
split("e");return+\`\${An(o)}e\${i}\`}return he(e,l)};function Tn(e,t){return An(he(An(e/t))*t)}function So(e,t){return An(Rt(
An(e/t))*t)}function wa(e,t){return An(_t(An(e/t))*t)}function he(e,t=0){if(Sa(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);
return Ve(l)/n}var fn=new Map;function ba(e){return((""+e).split(".")[1]||"").length}function Ol(e,t,n,l){let o=[],i=l.map(
ba);for(let a=t;a<n;a++){let u=$e(a),h=he(al(e,a),u);for(let p=0;p<l.length;p++){let y=e==10?+\`\${l[p]}e\${a}\`:l[p]*h,g=(a>=
0?0:u)+(a>=i[p]?0:i[p]),d=e==10?y:he(y,g);o.push(d),fn.set(d,g)}}return o}var Cl={},Us=[],cl=[null,null],un=Array.isArray,
Sa=Number.isInteger,Rf=e=>e===void 0;function qi(e){return typeof e=="string"}function ko(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Mf(e){return e!=null&&typeof e=="object"}var Ef=Object.getPrototypeOf(
Uint8Array),ka="__proto__";function ul(e,t=ko){let n;if(un(e)){let l=e.find(o=>o!=null);if(un(l)||t(l)){n=Array(e.length);
for(let o=0;o<e.length;o++)n[o]=ul(e[o],t)}else n=e.slice()}else if(e instanceof Ef)n=e.slice();else if(t(e)){n={};for(let l in e)
l!=ka&&(n[l]=ul(e[l],t))}else n=e;return n}function Oe(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)
o!=ka&&(ko(e[o])?Oe(e[o],ul(l[o])):e[o]=ul(l[o]))}return e}var Af=0,Lf=1,Pf=2;function Cf(e,t,n){for(let l=0,o,i=-1;l<t.
length;l++){let a=t[l];if(a>i){for(o=a-1;o>=0&&e[o]==null;)e[o--]=null;for(o=a+1;o<n&&e[o]==null;)e[i=o++]=null}}}function Of(e,t){
if(Ff(e)){let a=e[0].slice();for(let u=1;u<e.length;u++)a.push(...e[u].slice(1));return Hf(a[0])||(a=Df(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let h=e[a][0],p=h.length;for(let y=0;y<p;y++)n.add(h[y])}let l=[Array.from(n).sort((a,u)=>a-
u)],o=l[0].length,i=new Map;for(let a=0;a<o;a++)i.set(l[0][a],a);for(let a=0;a<e.length;a++){let u=e[a],h=u[0];for(let p=1;p<
u.length;p++){let y=u[p],g=Array(o).fill(void 0),d=t?t[a][p]:Lf,w=[];for(let x=0;x<y.length;x++){let P=y[x],O=i.get(h[x]);
P===null?d!=Af&&(g[O]=P,d==Pf&&w.push(O)):g[O]=P}Cf(g,w,o),l.push(g)}}return l}var Nf=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Df(e){let t=e[0],n=t.length,l=Array(n);for(let i=0;i<l.length;i++)l[i]=i;l.sort(
(i,a)=>t[i]-t[a]);let o=[];for(let i=0;i<e.length;i++){let a=e[i],u=Array(n);for(let h=0;h<n;h++)u[h]=a[l[h]];o.push(u)}
return o}function Ff(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=
t){for(let i=0;i<n;i++)if(o[i]!=t[i])return!1}}return!0}function Hf(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-
1;for(;l<=o&&e[l]==null;)l++;for(;o>=l&&e[o]==null;)o--;if(o<=l)return!0;let i=lt(1,_t((o-l+1)/t));for(let a=e[l],u=l+i;u<=
o;u+=i){let h=e[u];if(h!=null){if(h<=a)return!1;a=h}}return!0}var xa=["January","February","March","April","May","June",
"July","August","September","October","November","December"],Ta=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function Ra(e){return e.slice(0,3)}var Vf=Ta.map(Ra),$f=xa.map(Ra),Wf={MMMM:xa,MMM:$f,WWWW:Ta,WWW:Vf};function Ml(e){
return(e<10?"0":"")+e}function If(e){return(e<10?"00":e<100?"0":"")+e}var zf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Ml(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Ml(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Ml(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Ml(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Ml(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>If(e.getMilliseconds())};function Bs(e,t){t=t||Wf;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;for(;o=l.exec(
e);)n.push(o[0][0]=="{"?zf[o[1]]:o[0]);return i=>{let a="";for(let u=0;u<n.length;u++)a+=typeof n[u]=="string"?n[u]:n[u](
i,t);return a}}var Uf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function Bf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==Uf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var Ma=e=>e%1==0,vo=[1,2,2.5,5],Gf=Ol(10,-32,0,vo),Ea=Ol(10,0,32,vo),qf=Ea.filter(Ma),Rn=Gf.concat(
Ea),Gs=\`
\`,Aa="{YYYY}",ji=Gs+Aa,La="{M}/{D}",Ll=Gs+La,mo=Ll+"/{YY}",Pa="{aa}",jf="{h}:{mm}",rl=jf+Pa,Ki=Gs+rl,Yi=":{ss}",ue=null;
function Ca(e){let t=e*1e3,n=t*60,l=n*60,o=l*24,i=o*30,a=o*365,h=(e==1?Ol(10,0,3,vo).filter(Ma):Ol(10,-3,0,vo)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,l,l*2,l*3,l*4,l*6,l*8,l*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,i,i*2,i*
3,i*4,i*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),p=[[a,Aa,ue,ue,ue,ue,ue,ue,1],[o*28,"{MMM}",ji,ue,ue,ue,ue,ue,1],[o,La,ji,ue,
ue,ue,ue,ue,1],[l,"{h}"+Pa,mo,ue,Ll,ue,ue,ue,1],[n,rl,mo,ue,Ll,ue,ue,ue,1],[t,Yi,mo+" "+rl,ue,Ll+" "+rl,ue,Ki,ue,1],[e,Yi+
".{fff}",mo+" "+rl,ue,Ll+" "+rl,ue,Ki,ue,1]];function y(g){return(d,w,x,P,O,D)=>{let S=[],F=O>=a,M=O>=i&&O<a,G=g(x),A=he(
G*e,3),Y=xs(G.getFullYear(),F?0:G.getMonth(),M||F?1:G.getDate()),q=he(Y*e,3);if(M||F){let Q=M?O/i:0,z=F?O/a:0,R=A==q?A:he(
xs(Y.getFullYear()+z,Y.getMonth()+Q,1)*e,3),Z=new Date(Ve(R/e)),H=Z.getFullYear(),j=Z.getMonth();for(let U=0;R<=P;U++){let le=xs(
H+z*U,j+Q*U,1),W=le-g(he(le*e,3));R=he((+le+W)*e,3),R<=P&&S.push(R)}}else{let Q=O>=o?o:O,z=_t(x)-_t(A),R=q+z+So(A-q,Q);S.
push(R);let Z=g(R),H=Z.getHours()+Z.getMinutes()/n+Z.getSeconds()/l,j=O/l,U=d.axes[w]._space,le=D/U;for(;R=he(R+O,e==1?0:
3),!(R>P);)if(j>1){let W=_t(he(H+j,6))%24,oe=g(R).getHours()-W;oe>1&&(oe=-1),R-=oe*l,H=(H+j)%24;let pe=S[S.length-1];he(
(R-pe)/O,3)*le>=.7&&S.push(R)}else S.push(R)}return S}}return[h,p,y]}var[Kf,Yf,Jf]=Ca(1),[Qf,Zf,Xf]=Ca(.001);Ol(2,-53,53,
[1]);function Ji(e,t){return e.map(n=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Qi(e,t){return(n,l,o,i,a)=>{
let u=t.find(x=>a>=x[0])||t[t.length-1],h,p,y,g,d,w;return l.map(x=>{let P=e(x),O=P.getFullYear(),D=P.getMonth(),S=P.getDate(),
F=P.getHours(),M=P.getMinutes(),G=P.getSeconds(),A=O!=h&&u[2]||D!=p&&u[3]||S!=y&&u[4]||F!=g&&u[5]||M!=d&&u[6]||G!=w&&u[7]||
u[1];return h=O,p=D,y=S,g=F,d=M,w=G,A(P)})}}function ep(e,t){let n=Bs(t);return(l,o,i,a,u)=>o.map(h=>n(e(h)))}function xs(e,t,n){
return new Date(e,t,n)}function Zi(e,t){return t(e)}var tp="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Xi(e,t){return(n,l,o,i)=>i==
null?Vs:t(e(l))}function np(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function lp(e,t){return e.series[t].fill(e,t)}var op={show:!0,live:!0,isolate:!1,mount:kf,markers:{show:!0,width:2,stroke:np,
fill:lp,dash:"solid"},idx:null,idxs:null,values:[]};function sp(e,t){let n=e.cursor.points,l=Tt(),o=n.size(e,t);be(l,El,
o),be(l,Al,o);let i=o/-2;be(l,"marginLeft",i),be(l,"marginTop",i);let a=n.width(e,t,o);return a&&be(l,"borderWidth",a),l}
function rp(e,t){let n=e.series[t].points;return n._fill||n._stroke}function ip(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function ap(e,t){return e.series[t].points.size}var Ts=[0,0];function cp(e,t,n){return Ts[0]=t,Ts[1]=n,Ts}function ho(e,t,n,l=!0){
return o=>{o.button==0&&(!l||o.target==t)&&n(o)}}function Rs(e,t,n,l=!0){return o=>{(!l||o.target==t)&&n(o)}}var up={show:!0,
x:!0,y:!0,lock:!1,move:cp,points:{one:!1,show:sp,size:ap,width:0,stroke:ip,fill:rp},bind:{mousedown:ho,mouseup:ho,click:ho,
dblclick:ho,mousemove:Rs,mouseleave:Rs,mouseenter:Rs},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Oa={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},qs=Oe({},Oa,
{filter:va}),Na=Oe({},qs,{size:10}),Da=Oe({},Oa,{show:!1}),js='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Fa="bold "+js,Ha=1.5,ea={show:!0,scale:"x",stroke:Hs,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Fa,
side:2,grid:qs,ticks:Na,border:Da,font:js,lineGap:Ha,rotate:0},fp="Value",pp="Time",ta={show:!0,scale:"x",auto:!1,sorted:1,
min:me,max:-me,idxs:[]};function dp(e,t,n,l,o){return t.map(i=>i==null?"":zs(i))}function mp(e,t,n,l,o,i,a){let u=[],h=fn.
get(o)||0;n=a?n:he(So(n,o),h);for(let p=n;p<=l;p=he(p+o,h))u.push(Object.is(p,-0)?0:p);return u}function Cs(e,t,n,l,o,i,a){
let u=[],h=e.scales[e.axes[t].scale].log,p=h==10?Zt:_a,y=_t(p(n));o=al(h,y),h==10&&(o=Rn[Nt(o,Rn)]);let g=n,d=o*h;h==10&&
(d=Rn[Nt(d,Rn)]);do u.push(g),g=g+o,h==10&&!fn.has(g)&&(g=he(g,fn.get(o))),g>=d&&(o=g,d=o*h,h==10&&(d=Rn[Nt(d,Rn)]));while(g<=
l);return u}function hp(e,t,n,l,o,i,a){let h=e.scales[e.axes[t].scale].asinh,p=l>h?Cs(e,t,lt(h,n),l,o):[h],y=l>=0&&n<=0?
[0]:[];return(n<-h?Cs(e,t,lt(h,-l),-n,o):[h]).reverse().map(d=>-d).concat(y,p)}var Va=/./,_p=/[12357]/,gp=/[125]/,na=/1/,
Os=(e,t,n,l)=>e.map((o,i)=>t==4&&o==0||i%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function yp(e,t,n,l,o){let i=e.
axes[n],a=i.scale,u=e.scales[a],h=e.valToPos,p=i._space,y=h(10,a),g=h(9,a)-y>=p?Va:h(7,a)-y>=p?_p:h(5,a)-y>=p?gp:na;if(g==
na){let d=$e(h(1,a)-y);if(d<p)return Os(t.slice().reverse(),u.distr,g,Rt(p/d)).reverse()}return Os(t,u.distr,g,1)}function vp(e,t,n,l,o){
let i=e.axes[n],a=i.scale,u=i._space,h=e.valToPos,p=$e(h(1,a)-h(2,a));return p<u?Os(t.slice().reverse(),3,Va,Rt(u/p)).reverse():
t}function wp(e,t,n,l){return l==null?Vs:t==null?"":zs(t)}var la={show:!0,scale:"y",stroke:Hs,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Fa,side:3,grid:qs,ticks:Na,border:Da,font:js,lineGap:Ha,rotate:0};function bp(e,t){let n=3+
(e||1)*2;return he(n*t,3)}function Sp(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],i=e.valToPos(o[l[0]],n,!0),a=e.valToPos(
o[l[1]],n,!0),u=$e(a-i),h=e.series[t],p=u/(h.points.space*ae);return l[1]-l[0]<=p}var oa={scale:null,auto:!0,sorted:0,min:me,
max:-me},$a=(e,t,n,l,o)=>o,sa={show:!0,auto:!0,sorted:0,gaps:$a,alpha:1,facets:[Oe({},oa,{scale:"x"}),Oe({},oa,{scale:"y"})]},
ra={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:$a,alpha:1,points:{show:Sp,filter:null},values:null,min:me,max:-me,
idxs:[],path:null,clip:null};function kp(e,t,n,l,o){return n/10}var Wa={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},xp=Oe({},Wa,{time:!1,ori:1}),ia={};function Ia(e,t){let n=ia[e];return n||(n={key:e,plots:[],sub(l){
n.plots.push(l)},unsub(l){n.plots=n.plots.filter(o=>o!=l)},pub(l,o,i,a,u,h,p){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
o&&n.plots[y].pub(l,o,i,a,u,h,p)}},e!=null&&(ia[e]=n)),n}var fl=1,Ns=2;function Ln(e,t,n){let l=e.mode,o=e.series[t],i=l==
2?e._data[t]:e._data,a=e.scales,u=e.bbox,h=i[0],p=l==2?i[1]:i[t],y=l==2?a[o.facets[0].scale]:a[e.series[0].scale],g=l==2?
a[o.facets[1].scale]:a[o.scale],d=u.left,w=u.top,x=u.width,P=u.height,O=e.valToPosH,D=e.valToPosV;return y.ori==0?n(o,h,
p,y,g,O,D,d,w,x,P,To,dl,Mo,Ua,Ga):n(o,h,p,y,g,D,O,w,d,P,x,Ro,ml,Js,Ba,qa)}function Ks(e,t){let n=0,l=0,o=re(e.bands,Us);
for(let i=0;i<o.length;i++){let a=o[i];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?l|=1:l|=2)}return[n,l==1?-1:l==2?
1:l==3?2:0]}function Tp(e,t,n,l,o){let i=e.mode,a=e.series[t],u=i==2?a.facets[1].scale:a.scale,h=e.scales[u];return o==-1?
h.min:o==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Xt(e,t,n,l,o,i){return Ln(e,t,(a,u,h,p,y,g,d,w,x,P,O)=>{let D=a.
pxRound,S=p.dir*(p.ori==0?1:-1),F=p.ori==0?dl:ml,M,G;S==1?(M=n,G=l):(M=l,G=n);let A=D(g(u[M],p,P,w)),Y=D(d(h[M],y,O,x)),
q=D(g(u[G],p,P,w)),Q=D(d(i==1?y.max:y.min,y,O,x)),z=new Path2D(o);return F(z,q,Q),F(z,A,Q),F(z,A,Y),z})}function xo(e,t,n,l,o,i){
let a=null;if(e.length>0){a=new Path2D;let u=t==0?Mo:Js,h=n;for(let g=0;g<e.length;g++){let d=e[g];if(d[1]>d[0]){let w=d[0]-
h;w>0&&u(a,h,l,w,l+i),h=d[1]}}let p=n+o-h,y=10;p>0&&u(a,h,l-y/2,p,l+i+y)}return a}function Rp(e,t,n){let l=e[e.length-1];
l&&l[0]==t?l[1]=n:e.push([t,n])}function Ys(e,t,n,l,o,i,a){let u=[],h=e.length;for(let p=o==1?n:l;p>=n&&p<=l;p+=o)if(t[p]===
null){let g=p,d=p;if(o==1)for(;++p<=l&&t[p]===null;)d=p;else for(;--p>=n&&t[p]===null;)d=p;let w=i(e[g]),x=d==g?w:i(e[d]),
P=g-o;w=a<=0&&P>=0&&P<h?i(e[P]):w;let D=d+o;x=a>=0&&D>=0&&D<h?i(e[D]):x,x>=w&&u.push([w,x])}return u}function aa(e){return e==
0?ya:e==1?Ve:t=>Tn(t,e)}function za(e){let t=e==0?To:Ro,n=e==0?(o,i,a,u,h,p)=>{o.arcTo(i,a,u,h,p)}:(o,i,a,u,h,p)=>{o.arcTo(
a,i,h,u,p)},l=e==0?(o,i,a,u,h)=>{o.rect(i,a,u,h)}:(o,i,a,u,h)=>{o.rect(a,i,h,u)};return(o,i,a,u,h,p=0,y=0)=>{p==0&&y==0?
l(o,i,a,u,h):(p=Dt(p,u/2,h/2),y=Dt(y,u/2,h/2),t(o,i+p,a),n(o,i+u,a,i+u,a+h,p),n(o,i+u,a+h,i,a+h,y),n(o,i,a+h,i,a,y),n(o,
i,a,i+u,a,p),o.closePath())}}var To=(e,t,n)=>{e.moveTo(t,n)},Ro=(e,t,n)=>{e.moveTo(n,t)},dl=(e,t,n)=>{e.lineTo(t,n)},ml=(e,t,n)=>{
e.lineTo(n,t)},Mo=za(0),Js=za(1),Ua=(e,t,n,l,o,i)=>{e.arc(t,n,l,o,i)},Ba=(e,t,n,l,o,i)=>{e.arc(n,t,l,o,i)},Ga=(e,t,n,l,o,i,a)=>{
e.bezierCurveTo(t,n,l,o,i,a)},qa=(e,t,n,l,o,i,a)=>{e.bezierCurveTo(n,t,o,l,a,i)};function ja(e){return(t,n,l,o,i)=>Ln(t,
n,(a,u,h,p,y,g,d,w,x,P,O)=>{let{pxRound:D,points:S}=a,F,M;p.ori==0?(F=To,M=Ua):(F=Ro,M=Ba);let G=he(S.width*ae,3),A=(S.size-
S.width)/2*ae,Y=he(A*2,3),q=new Path2D,Q=new Path2D,{left:z,top:R,width:Z,height:H}=t.bbox;Mo(Q,z-Y,R-Y,Z+Y*2,H+Y*2);let j=U=>{
if(h[U]!=null){let le=D(g(u[U],p,P,w)),W=D(d(h[U],y,O,x));F(q,le+A,W),M(q,le,W,A,0,_o*2)}};if(i)i.forEach(j);else for(let U=l;U<=
o;U++)j(U);return{stroke:G>0?q:null,fill:q,clip:Q,flags:fl|Ns}})}function Ka(e){return(t,n,l,o,i,a)=>{l!=o&&(i!=l&&a!=l&&
e(t,n,l),i!=o&&a!=o&&e(t,n,o),e(t,n,a))}}var Mp=Ka(dl),Ep=Ka(ml);function Ya(e){let t=re(e?.alignGaps,0);return(n,l,o,i)=>Ln(
n,l,(a,u,h,p,y,g,d,w,x,P,O)=>{[o,i]=wo(h,o,i);let D=a.pxRound,S=H=>D(g(H,p,P,w)),F=H=>D(d(H,y,O,x)),M,G;p.ori==0?(M=dl,G=
Mp):(M=ml,G=Ep);let A=p.dir*(p.ori==0?1:-1),Y={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:fl},q=Y.stroke,
Q=!1;if(i-o>=P*4){let H=V=>n.posToVal(V,p.key,!0),j=null,U=null,le,W,ot,Se=S(u[A==1?o:i]),oe=S(u[o]),pe=S(u[i]),X=H(A==1?
oe+1:pe-1);for(let V=A==1?o:i;V>=o&&V<=i;V+=A){let Ne=u[V],ke=(A==1?Ne<X:Ne>X)?Se:S(Ne),ce=h[V];ke==Se?ce!=null?(W=ce,j==
null?(M(q,ke,F(W)),le=j=U=W):W<j?j=W:W>U&&(U=W)):ce===null&&(Q=!0):(j!=null&&G(q,Se,F(j),F(U),F(le),F(W)),ce!=null?(W=ce,
M(q,ke,F(W)),j=U=le=W):(j=U=null,ce===null&&(Q=!0)),Se=ke,X=H(Se+A))}j!=null&&j!=U&&ot!=Se&&G(q,Se,F(j),F(U),F(le),F(W))}else
for(let H=A==1?o:i;H>=o&&H<=i;H+=A){let j=h[H];j===null?Q=!0:j!=null&&M(q,S(u[H]),F(j))}let[R,Z]=Ks(n,l);if(a.fill!=null||
R!=0){let H=Y.fill=new Path2D(q),j=a.fillTo(n,l,a.min,a.max,R),U=F(j),le=S(u[o]),W=S(u[i]);A==-1&&([W,le]=[le,W]),M(H,W,
U),M(H,le,U)}if(!a.spanGaps){let H=[];Q&&H.push(...Ys(u,h,o,i,A,S,t)),Y.gaps=H=a.gaps(n,l,o,i,H),Y.clip=xo(H,p.ori,w,x,P,
O)}return Z!=0&&(Y.band=Z==2?[Xt(n,l,o,i,q,-1),Xt(n,l,o,i,q,1)]:Xt(n,l,o,i,q,Z)),Y})}function Ap(e){let t=re(e.align,1),
n=re(e.ascDesc,!1),l=re(e.alignGaps,0),o=re(e.extend,!1);return(i,a,u,h)=>Ln(i,a,(p,y,g,d,w,x,P,O,D,S,F)=>{[u,h]=wo(g,u,
h);let M=p.pxRound,{left:G,width:A}=i.bbox,Y=oe=>M(x(oe,d,S,O)),q=oe=>M(P(oe,w,F,D)),Q=d.ori==0?dl:ml,z={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:fl},R=z.stroke,Z=d.dir*(d.ori==0?1:-1),H=q(g[Z==1?u:h]),j=Y(y[Z==1?u:h]),U=j,
le=j;o&&t==-1&&(le=G,Q(R,le,H)),Q(R,j,H);for(let oe=Z==1?u:h;oe>=u&&oe<=h;oe+=Z){let pe=g[oe];if(pe==null)continue;let X=Y(
y[oe]),V=q(pe);t==1?Q(R,X,H):Q(R,U,V),Q(R,X,V),H=V,U=X}let W=U;o&&t==1&&(W=G+A,Q(R,W,H));let[ot,Se]=Ks(i,a);if(p.fill!=null||
ot!=0){let oe=z.fill=new Path2D(R),pe=p.fillTo(i,a,p.min,p.max,ot),X=q(pe);Q(oe,W,X),Q(oe,le,X)}if(!p.spanGaps){let oe=[];
oe.push(...Ys(y,g,u,h,Z,Y,l));let pe=p.width*ae/2,X=n||t==1?pe:-pe,V=n||t==-1?-pe:pe;oe.forEach(Ne=>{Ne[0]+=X,Ne[1]+=V}),
z.gaps=oe=p.gaps(i,a,u,h,oe),z.clip=xo(oe,d.ori,O,D,S,F)}return Se!=0&&(z.band=Se==2?[Xt(i,a,u,h,R,-1),Xt(i,a,u,h,R,1)]:
Xt(i,a,u,h,R,Se)),z})}function ca(e,t,n,l,o,i,a=me){if(e.length>1){let u=null;for(let h=0,p=1/0;h<e.length;h++)if(t[h]!==
void 0){if(u!=null){let y=$e(e[h]-e[u]);y<p&&(p=y,a=$e(n(e[h],l,o,i)-n(e[u],l,o,i)))}u=h}}return a}function Lp(e){e=e||Cl;
let t=re(e.size,[.6,me,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let i=ne(o),a=1-
t[0],u=re(t[1],me),h=re(t[2],1),p=re(e.disp,Cl),y=re(e.each,w=>{}),{fill:g,stroke:d}=p;return(w,x,P,O)=>Ln(w,x,(D,S,F,M,G,A,Y,q,Q,z,R)=>{
let Z=D.pxRound,H=n,j=l*ae,U=u*ae,le=h*ae,W,ot;M.ori==0?[W,ot]=i(w,x):[ot,W]=i(w,x);let Se=M.dir*(M.ori==0?1:-1),oe=M.ori==
0?Mo:Js,pe=M.ori==0?y:(C,_e,De,Dn,mn,Ht,hn)=>{y(C,_e,De,mn,Dn,hn,Ht)},X=re(w.bands,Us).find(C=>C.series[0]==x),V=X!=null?
X.dir:0,Ne=D.fillTo(w,x,D.min,D.max,V),Ze=Z(Y(Ne,G,R,Q)),ke,ce,Mt,it=z,Te=Z(D.width*ae),Ft=!1,jt=null,yt=null,tn=null,Cn=null;
g!=null&&(Te==0||d!=null)&&(Ft=!0,jt=g.values(w,x,P,O),yt=new Map,new Set(jt).forEach(C=>{C!=null&&yt.set(C,new Path2D)}),
Te>0&&(tn=d.values(w,x,P,O),Cn=new Map,new Set(tn).forEach(C=>{C!=null&&Cn.set(C,new Path2D)})));let{x0:On,size:hl}=p;if(On!=
null&&hl!=null){H=1,S=On.values(w,x,P,O),On.unit==2&&(S=S.map(De=>w.posToVal(q+De*z,M.key,!0)));let C=hl.values(w,x,P,O);
hl.unit==2?ce=C[0]*z:ce=A(C[0],M,z,q)-A(0,M,z,q),it=ca(S,F,A,M,z,q,it),Mt=it-ce+j}else it=ca(S,F,A,M,z,q,it),Mt=it*a+j,ce=
it-Mt;Mt<1&&(Mt=0),Te>=ce/2&&(Te=0),Mt<5&&(Z=ya);let Dl=Mt>0,pn=it-Mt-(Dl?Te:0);ce=Z(Ps(pn,le,U)),ke=(H==0?ce/2:H==Se?0:
ce)-H*Se*((H==0?j/2:0)+(Dl?Te/2:0));let Xe={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Nn=Ft?null:new Path2D,
Kt=null;if(X!=null)Kt=w.data[X.series[1]];else{let{y0:C,y1:_e}=p;C!=null&&_e!=null&&(F=_e.values(w,x,P,O),Kt=C.values(w,
x,P,O))}let dn=W*ce,J=ot*ce;for(let C=Se==1?P:O;C>=P&&C<=O;C+=Se){let _e=F[C];if(_e==null)continue;if(Kt!=null){let st=Kt[C]??
0;if(_e-st==0)continue;Ze=Y(st,G,R,Q)}let De=M.distr!=2||p!=null?S[C]:C,Dn=A(De,M,z,q),mn=Y(re(_e,Ne),G,R,Q),Ht=Z(Dn-ke),
hn=Z(lt(mn,Ze)),at=Z(Dt(mn,Ze)),vt=hn-at;if(_e!=null){let st=_e<0?J:dn,Et=_e<0?dn:J;Ft?(Te>0&&tn[C]!=null&&oe(Cn.get(tn[C]),
Ht,at+_t(Te/2),ce,lt(0,vt-Te),st,Et),jt[C]!=null&&oe(yt.get(jt[C]),Ht,at+_t(Te/2),ce,lt(0,vt-Te),st,Et)):oe(Nn,Ht,at+_t(
Te/2),ce,lt(0,vt-Te),st,Et),pe(w,x,C,Ht-Te/2,at,ce+Te,vt)}}return Te>0?Xe.stroke=Ft?Cn:Nn:Ft||(Xe._fill=D.width==0?D._fill:
D._stroke??D._fill,Xe.width=0),Xe.fill=Ft?yt:Nn,Xe})}function Pp(e,t){let n=re(t?.alignGaps,0);return(l,o,i,a)=>Ln(l,o,(u,h,p,y,g,d,w,x,P,O,D)=>{
[i,a]=wo(p,i,a);let S=u.pxRound,F=W=>S(d(W,y,O,x)),M=W=>S(w(W,g,D,P)),G,A,Y;y.ori==0?(G=To,Y=dl,A=Ga):(G=Ro,Y=ml,A=qa);let q=y.
dir*(y.ori==0?1:-1),Q=F(h[q==1?i:a]),z=Q,R=[],Z=[];for(let W=q==1?i:a;W>=i&&W<=a;W+=q)if(p[W]!=null){let Se=h[W],oe=F(Se);
R.push(z=oe),Z.push(M(p[W]))}let H={stroke:e(R,Z,G,Y,A,S),fill:null,clip:null,band:null,gaps:null,flags:fl},j=H.stroke,[
U,le]=Ks(l,o);if(u.fill!=null||U!=0){let W=H.fill=new Path2D(j),ot=u.fillTo(l,o,u.min,u.max,U),Se=M(ot);Y(W,z,Se),Y(W,Q,
Se)}if(!u.spanGaps){let W=[];W.push(...Ys(h,p,i,a,q,F,n)),H.gaps=W=u.gaps(l,o,i,a,W),H.clip=xo(W,y.ori,x,P,O,D)}return le!=
0&&(H.band=le==2?[Xt(l,o,i,a,j,-1),Xt(l,o,i,a,j,1)]:Xt(l,o,i,a,j,le)),H})}function Cp(e){return Pp(Op,e)}function Op(e,t,n,l,o,i){
let a=e.length;if(a<2)return null;let u=new Path2D;if(n(u,e[0],t[0]),a==2)l(u,e[1],t[1]);else{let h=Array(a),p=Array(a-1),
y=Array(a-1),g=Array(a-1);for(let d=0;d<a-1;d++)y[d]=t[d+1]-t[d],g[d]=e[d+1]-e[d],p[d]=y[d]/g[d];h[0]=p[0];for(let d=1;d<
a-1;d++)p[d]===0||p[d-1]===0||p[d-1]>0!=p[d]>0?h[d]=0:(h[d]=3*(g[d-1]+g[d])/((2*g[d]+g[d-1])/p[d-1]+(g[d]+2*g[d-1])/p[d]),
isFinite(h[d])||(h[d]=0));h[a-1]=p[a-2];for(let d=0;d<a-1;d++)o(u,e[d]+g[d]/3,t[d]+h[d]*g[d]/3,e[d+1]-g[d]/3,t[d+1]-h[d+
1]*g[d]/3,e[d+1],t[d+1])}return u}var Ds=new Set;function ua(){for(let e of Ds)e.syncRect(!0)}pl&&(En(df,il,ua),En(mf,il,
ua,!0),En(go,il,()=>{Je.pxRatio=ae}));var Np=Ya(),Dp=ja();function fa(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((i,a)=>Fs(i,a,t,n))}function Fp(e,t){return e.map((n,l)=>l==0?{}:Oe({},t,n))}function Fs(e,t,n,l){
return Oe({},t==0?n:l,e)}function Ja(e,t,n){return t==null?cl:[t,n]}var Hp=Ja;function Vp(e,t,n){return t==null?cl:yo(t,
n,Is,!0)}function Qa(e,t,n,l){return t==null?cl:bo(t,n,e.scales[l].log,!1)}var $p=Qa;function Za(e,t,n,l){return t==null?
cl:Ws(t,n,e.scales[l].log,!1)}var Wp=Za;function Ip(e,t,n,l,o){let i=lt(Ui(e),Ui(t)),a=t-e,u=Nt(o/l*a,n);do{let h=n[u],p=l*
h/a;if(p>=o&&i+(h<5?fn.get(h):0)<=17)return[h,p]}while(++u<n.length);return[0,0]}function pa(e){let t,n;return e=e.replace(
/(\\d+)px/,(l,o)=>(t=Ve((n=+o)*ae))+"px"),[e,t,n]}function zp(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=he(t[2]*ae,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Je(e,t,n){let l={mode:re(e.mode,1)},o=l.mode;function i(r,c,f,m){
let _=c.valToPct(r);return m+f*(c.dir==-1?1-_:_)}function a(r,c,f,m){let _=c.valToPct(r);return m+f*(c.dir==-1?_:1-_)}function u(r,c,f,m){
return c.ori==0?i(r,c,f,m):a(r,c,f,m)}l.valToPosH=i,l.valToPosV=a;let h=!1;l.status=0;let p=l.root=Tt(Ku);if(e.id!=null&&
(p.id=e.id),ht(p,e.class),e.title){let r=Tt(Qu,p);r.textContent=e.title}let y=Ot("canvas"),g=l.ctx=y.getContext("2d"),d=Tt(
Zu,p);En("click",d,r=>{r.target===x&&(ge!=qn||xe!=jn)&&Ye.click(l,r)},!0);let w=l.under=Tt(Xu,d);d.appendChild(y);let x=l.
over=Tt(ef,d);e=ul(e);let P=+re(e.pxAlign,1),O=aa(P);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(l,e)||e)});let D=e.ms||
.001,S=l.series=o==1?fa(e.series||[],ta,ra,!1):Fp(e.series||[null],sa),F=l.axes=fa(e.axes||[],ea,la,!0),M=l.scales={},G=l.
bands=e.bands||[];G.forEach(r=>{r.fill=ne(r.fill||null),r.dir=re(r.dir,-1)});let A=o==2?S[1].facets[0].scale:S[0].scale,
Y={axes:Pc,series:Rc},q=(e.drawOrder||["axes","series"]).map(r=>Y[r]);function Q(r){let c=r.distr==3?f=>Zt(f>0?f:r.clamp(
l,f,r.min,r.max,r.key)):r.distr==4?f=>ks(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let m=c(f),{_min:_,_max:v}=r,
b=v-_;return(m-_)/b}}function z(r){let c=M[r];if(c==null){let f=(e.scales||Cl)[r]||Cl;if(f.from!=null){z(f.from);let m=Oe(
{},M[f.from],f,{key:r});m.valToPct=Q(m),M[r]=m}else{c=M[r]=Oe({},r==A?Wa:xp,f),c.key=r;let m=c.time,_=c.range,v=un(_);if((r!=
A||o==2&&!m)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?Wi:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?Wi:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&ko(_))){let b=_;_=(k,T,E)=>T==null?cl:yo(T,E,b)}c.range=ne(_||(m?Hp:r==A?c.distr==3?$p:c.
distr==4?Wp:Ja:c.distr==3?Qa:c.distr==4?Za:Vp)),c.auto=ne(v?!1:c.auto),c.clamp=ne(c.clamp||kp),c._min=c._max=null,c.valToPct=
Q(c)}}}z("x"),z("y"),o==1&&S.forEach(r=>{z(r.scale)}),F.forEach(r=>{z(r.scale)});for(let r in e.scales)z(r);let R=M[A],Z=R.
distr,H,j;R.ori==0?(ht(p,Yu),H=i,j=a):(ht(p,Ju),H=a,j=i);let U={};for(let r in M){let c=M[r];(c.min!=null||c.max!=null)&&
(U[r]={min:c.min,max:c.max},c.min=c.max=null)}let le=e.tzDate||(r=>new Date(Ve(r/D))),W=e.fmtDate||Bs,ot=D==1?Jf(le):Xf(
le),Se=Qi(le,Ji(D==1?Yf:Zf,W)),oe=Xi(le,Zi(tp,W)),pe=[],X=l.legend=Oe({},op,e.legend),V=l.cursor=Oe({},up,{drag:{y:o==2}},
e.cursor),Ne=X.show,Ze=V.show,ke=X.markers;X.idxs=pe,ke.width=ne(ke.width),ke.dash=ne(ke.dash),ke.stroke=ne(ke.stroke),ke.
fill=ne(ke.fill);let ce,Mt,it,Te=[],Ft=[],jt,yt=!1,tn={};if(X.live){let r=S[1]?S[1].values:null;yt=r!=null,jt=yt?r(l,1,0):
{_:0};for(let c in jt)tn[c]=Vs}if(Ne)if(ce=Ot("table",rf,p),it=Ot("tbody",null,ce),X.mount(l,ce),yt){Mt=Ot("thead",null,
ce,it);let r=Ot("tr",null,Mt);Ot("th",null,r);for(var Cn in jt)Ot("th",Mi,r).textContent=Cn}else ht(ce,cf),X.live&&ht(ce,
af);let On={show:!0},hl={show:!1};function Dl(r,c){if(c==0&&(yt||!X.live||o==2))return cl;let f=[],m=Ot("tr",uf,it,it.childNodes[c]);
ht(m,r.class),r.show||ht(m,Mn);let _=Ot("th",null,m);if(ke.show){let k=Tt(ff,_);if(c>0){let T=ke.width(l,c);T&&(k.style.
border=T+"px "+ke.dash(l,c)+" "+ke.stroke(l,c)),k.style.background=ke.fill(l,c)}}let v=Tt(Mi,_);r.label instanceof HTMLElement?
v.appendChild(r.label):v.textContent=r.label,c>0&&(ke.show||(v.style.color=r.width>0?ke.stroke(l,c):ke.fill(l,c)),Xe("cl\\
ick",_,k=>{if(V._lock)return;gn(k);let T=S.indexOf(r);if((k.ctrlKey||k.metaKey)!=X.isolate){let E=S.some((L,N)=>N>0&&N!=
T&&L.show);S.forEach((L,N)=>{N>0&&$t(N,E?N==T?On:hl:On,!0,Pe.setSeries)})}else $t(T,{show:!r.show},!0,Pe.setSeries)},!1),
Hn&&Xe(Pi,_,k=>{V._lock||(gn(k),$t(S.indexOf(r),Yn,!0,Pe.setSeries))},!1));for(var b in jt){let k=Ot("td",pf,m);k.textContent=
"--",f.push(k)}return[m,f]}let pn=new Map;function Xe(r,c,f,m=!0){let _=pn.get(c)||{},v=V.bind[r](l,c,f,m);v&&(En(r,c,_[r]=
v),pn.set(c,_))}function Nn(r,c,f){let m=pn.get(c)||{};for(let _ in m)(r==null||_==r)&&(Ls(_,c,m[_]),delete m[_]);r==null&&
pn.delete(c)}let Kt=0,dn=0,J=0,C=0,_e=0,De=0,Dn=_e,mn=De,Ht=J,hn=C,at=0,vt=0,st=0,Et=0;l.bbox={};let Ao=!1,Fl=!1,Fn=!1,_n=!1,
Hl=!1,wt=!1;function Lo(r,c,f){(f||r!=l.width||c!=l.height)&&Xs(r,c),zn(!1),Fn=!0,Fl=!0,Un()}function Xs(r,c){l.width=Kt=
J=r,l.height=dn=C=c,_e=De=0,vc(),wc();let f=l.bbox;at=f.left=Tn(_e*ae,.5),vt=f.top=Tn(De*ae,.5),st=f.width=Tn(J*ae,.5),Et=
f.height=Tn(C*ae,.5)}let _c=3;function gc(){let r=!1,c=0;for(;!r;){c++;let f=Ac(c),m=Lc(c);r=c==_c||f&&m,r||(Xs(l.width,
l.height),Fl=!0)}}function yc({width:r,height:c}){Lo(r,c)}l.setSize=yc;function vc(){let r=!1,c=!1,f=!1,m=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:k}=_,T=b%2,E=_.label!=null?_.labelSize:0,L=k+E;L>0&&(T?(J-=L,b==3?(_e+=L,m=!0):f=!0):
(C-=L,b==0?(De+=L,r=!0):c=!0))}}),yn[0]=r,yn[1]=f,yn[2]=c,yn[3]=m,J-=nn[1]+nn[3],_e+=nn[3],C-=nn[2]+nn[0],De+=nn[0]}function wc(){
let r=_e+J,c=De+C,f=_e,m=De;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return c+=b,c-b;case 3:return f-=b,f+
b;case 0:return m-=b,m+b}}F.forEach((v,b)=>{if(v.show&&v._show){let k=v.side;v._pos=_(k,v._size),v.label!=null&&(v._lpos=
_(k,v.labelSize))}})}if(V.dataIdx==null){let r=V.hover,c=r.skip=new Set(r.skip??[]);c.add(void 0);let f=r.prox=ne(r.prox),
m=r.bias??=0;V.dataIdx=(_,v,b,k)=>{if(v==0)return b;let T=b,E=f(_,v,b,k)??me,L=E>=0&&E<me,N=R.ori==0?J:C,K=V.left,ie=t[0],
se=t[v];if(c.has(se[b])){T=null;let ee=null,B=null,$;if(m==0||m==-1)for($=b;ee==null&&$-- >0;)c.has(se[$])||(ee=$);if(m==
0||m==1)for($=b;B==null&&$++<se.length;)c.has(se[$])||(B=$);if(ee!=null||B!=null)if(L){let ve=ee==null?-1/0:H(ie[ee],R,N,
0),Re=B==null?1/0:H(ie[B],R,N,0),Ge=K-ve,de=Re-K;Ge<=de?Ge<=E&&(T=ee):de<=E&&(T=B)}else T=B==null?ee:ee==null?B:b-ee<=B-
b?ee:B}else L&&$e(K-H(ie[b],R,N,0))>E&&(T=null);return T}}let gn=r=>{V.event=r};V.idxs=pe,V._lock=!1;let Qe=V.points;Qe.
show=ne(Qe.show),Qe.size=ne(Qe.size),Qe.stroke=ne(Qe.stroke),Qe.width=ne(Qe.width),Qe.fill=ne(Qe.fill);let Vt=l.focus=Oe(
{},e.focus||{alpha:.3},V.focus),Hn=Vt.prox>=0,Vn=Hn&&Qe.one,bt=[],$n=[],Wn=[];function er(r,c){let f=Qe.show(l,c);if(f instanceof
HTMLElement)return ht(f,sf),ht(f,r.class),qt(f,-10,-10,J,C),x.insertBefore(f,bt[c]),f}function tr(r,c){if(o==1||c>0){let f=o==
1&&M[r.scale].time,m=r.value;r.value=f?qi(m)?Xi(le,Zi(m,W)):m||oe:m||wp,r.label=r.label||(f?pp:fp)}if(Vn||c>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||Np||xf,r.fillTo=ne(r.fillTo||Tp),r.pxAlign=+re(r.pxAlign,P),r.pxRound=aa(r.pxAlign),
r.stroke=ne(r.stroke||null),r.fill=ne(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=bp(lt(1,r.width),1),m=r.
points=Oe({},{size:f,width:lt(1,f*.2),stroke:r.stroke,space:f*2,paths:Dp,_stroke:null,_fill:null},r.points);m.show=ne(m.
show),m.filter=ne(m.filter),m.fill=ne(m.fill),m.stroke=ne(m.stroke),m.paths=ne(m.paths),m.pxAlign=r.pxAlign}if(Ne){let f=Dl(
r,c);Te.splice(c,0,f[0]),Ft.splice(c,0,f[1]),X.values.push(null)}if(Ze){pe.splice(c,0,null);let f=null;Vn?c==0&&(f=er(r,
c)):c>0&&(f=er(r,c)),bt.splice(c,0,f),$n.splice(c,0,0),Wn.splice(c,0,0)}Be("addSeries",c)}function bc(r,c){c=c??S.length,
r=o==1?Fs(r,c,ta,ra):Fs(r,c,{},sa),S.splice(c,0,r),tr(S[c],c)}l.addSeries=bc;function Sc(r){if(S.splice(r,1),Ne){X.values.
splice(r,1),Ft.splice(r,1);let c=Te.splice(r,1)[0];Nn(null,c.firstChild),c.remove()}Ze&&(pe.splice(r,1),bt.splice(r,1)[0].
remove(),$n.splice(r,1),Wn.splice(r,1)),Be("delSeries",r)}l.delSeries=Sc;let yn=[!1,!1,!1,!1];function kc(r,c){if(r._show=
r.show,r.show){let f=r.side%2,m=M[r.scale];m==null&&(r.scale=f?S[1].scale:A,m=M[r.scale]);let _=m.time;r.size=ne(r.size),
r.space=ne(r.space),r.rotate=ne(r.rotate),un(r.incrs)&&r.incrs.forEach(b=>{!fn.has(b)&&fn.set(b,ba(b))}),r.incrs=ne(r.incrs||
(m.distr==2?qf:_?D==1?Kf:Qf:Rn)),r.splits=ne(r.splits||(_&&m.distr==1?ot:m.distr==3?Cs:m.distr==4?hp:mp)),r.stroke=ne(r.
stroke),r.grid.stroke=ne(r.grid.stroke),r.ticks.stroke=ne(r.ticks.stroke),r.border.stroke=ne(r.border.stroke);let v=r.values;
r.values=un(v)&&!un(v[0])?ne(v):_?un(v)?Qi(le,Ji(v,W)):qi(v)?ep(le,v):v||Se:v||dp,r.filter=ne(r.filter||(m.distr>=3&&m.log==
10?yp:m.distr==3&&m.log==2?vp:va)),r.font=pa(r.font),r.labelFont=pa(r.labelFont),r._size=r.size(l,null,c,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(yn[c]=!0,r._el=Tt(tf,d))}}function _l(r,c,f,m){let[_,v,b,k]=f,T=c%
2,E=0;return T==0&&(k||v)&&(E=c==0&&!_||c==2&&!b?Ve(ea.size/3):0),T==1&&(_||b)&&(E=c==1&&!v||c==3&&!k?Ve(la.size/2):0),E}
let nr=l.padding=(e.padding||[_l,_l,_l,_l]).map(r=>ne(re(r,_l))),nn=l._padding=nr.map((r,c)=>r(l,c,yn,0)),Ke,We=null,Ie=null,
Vl=o==1?S[0].idxs:null,At=null,gl=!1;function lr(r,c){if(t=r??[],l.data=l._data=t,o==2){Ke=0;for(let f=1;f<S.length;f++)
Ke+=t[f][0].length}else{t.length==0&&(l.data=l._data=t=[[]]),At=t[0],Ke=At.length;let f=t;if(Z==2){f=t.slice();let m=f[0]=
Array(Ke);for(let _=0;_<Ke;_++)m[_]=_}l._data=t=f}if(zn(!0),Be("setData"),Z==2&&(Fn=!0),c!==!1){let f=R;f.auto(l,gl)?Po():
on(A,f.min,f.max),_n=_n||V.left>=0,wt=!0,Un()}}l.setData=lr;function Po(){gl=!0;let r,c;o==1&&(Ke>0?(We=Vl[0]=0,Ie=Vl[1]=
Ke-1,r=t[0][We],c=t[0][Ie],Z==2?(r=We,c=Ie):r==c&&(Z==3?[r,c]=bo(r,r,R.log,!1):Z==4?[r,c]=Ws(r,r,R.log,!1):R.time?c=r+Ve(
86400/D):[r,c]=yo(r,c,Is,!0))):(We=Vl[0]=r=null,Ie=Vl[1]=c=null)),on(A,r,c)}let $l,In,Co,Oo,No,Do,Fo,Ho,Vo,rt;function or(r,c,f,m,_,v){
r??=Ai,f??=Us,m??="butt",_??=Ai,v??="round",r!=$l&&(g.strokeStyle=$l=r),_!=In&&(g.fillStyle=In=_),c!=Co&&(g.lineWidth=Co=
c),v!=No&&(g.lineJoin=No=v),m!=Do&&(g.lineCap=Do=m),f!=Oo&&g.setLineDash(Oo=f)}function sr(r,c,f,m){c!=In&&(g.fillStyle=
In=c),r!=Fo&&(g.font=Fo=r),f!=Ho&&(g.textAlign=Ho=f),m!=Vo&&(g.textBaseline=Vo=m)}function $o(r,c,f,m,_=0){if(m.length>0&&
r.auto(l,gl)&&(c==null||c.min==null)){let v=re(We,0),b=re(Ie,m.length-1),k=f.min==null?yf(m,v,b,_,r.distr==3):[f.min,f.max];
r.min=Dt(r.min,f.min=k[0]),r.max=lt(r.max,f.max=k[1])}}let rr={min:null,max:null};function xc(){for(let m in M){let _=M[m];
U[m]==null&&(_.min==null||U[A]!=null&&_.auto(l,gl))&&(U[m]=rr)}for(let m in M){let _=M[m];U[m]==null&&_.from!=null&&U[_.
from]!=null&&(U[m]=rr)}U[A]!=null&&zn(!0);let r={};for(let m in U){let _=U[m];if(_!=null){let v=r[m]=ul(M[m],Mf);if(_.min!=
null)Oe(v,_);else if(m!=A||o==2)if(Ke==0&&v.from==null){let b=v.range(l,null,null,m);v.min=b[0],v.max=b[1]}else v.min=me,
v.max=-me}}if(Ke>0){S.forEach((m,_)=>{if(o==1){let v=m.scale,b=U[v];if(b==null)return;let k=r[v];if(_==0){let T=k.range(
l,k.min,k.max,v);k.min=T[0],k.max=T[1],We=Nt(k.min,t[0]),Ie=Nt(k.max,t[0]),Ie-We>1&&(t[0][We]<k.min&&We++,t[0][Ie]>k.max&&
Ie--),m.min=At[We],m.max=At[Ie]}else m.show&&m.auto&&$o(k,b,m,t[_],m.sorted);m.idxs[0]=We,m.idxs[1]=Ie}else if(_>0&&m.show&&
m.auto){let[v,b]=m.facets,k=v.scale,T=b.scale,[E,L]=t[_],N=r[k],K=r[T];N!=null&&$o(N,U[k],v,E,v.sorted),K!=null&&$o(K,U[T],
b,L,b.sorted),m.min=b.min,m.max=b.max}});for(let m in r){let _=r[m],v=U[m];if(_.from==null&&(v==null||v.min==null)){let b=_.
range(l,_.min==me?null:_.min,_.max==-me?null:_.max,m);_.min=b[0],_.max=b[1]}}}for(let m in r){let _=r[m];if(_.from!=null){
let v=r[_.from];if(v.min==null)_.min=_.max=null;else{let b=_.range(l,v.min,v.max,m);_.min=b[0],_.max=b[1]}}}let c={},f=!1;
for(let m in r){let _=r[m],v=M[m];if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Zt(v.
min):b==4?ks(v.min,v.asinh):b==100?v.fwd(v.min):v.min,v._max=b==3?Zt(v.max):b==4?ks(v.max,v.asinh):b==100?v.fwd(v.max):v.
max,c[m]=f=!0}}if(f){S.forEach((m,_)=>{o==2?_>0&&c.y&&(m._paths=null):c[m.scale]&&(m._paths=null)});for(let m in c)Fn=!0,
Be("setScale",m);Ze&&V.left>=0&&(_n=wt=!0)}for(let m in U)U[m]=null}function Tc(r){let c=Ps(We-1,0,Ke-1),f=Ps(Ie+1,0,Ke-
1);for(;r[c]==null&&c>0;)c--;for(;r[f]==null&&f<Ke-1;)f++;return[c,f]}function Rc(){if(Ke>0){let r=S.some(c=>c._focus)&&
rt!=Vt.alpha;r&&(g.globalAlpha=rt=Vt.alpha),S.forEach((c,f)=>{if(f>0&&c.show&&(ir(f,!1),ir(f,!0),c._paths==null)){let m=rt;
rt!=c.alpha&&(g.globalAlpha=rt=c.alpha);let _=o==2?[0,t[f][0].length-1]:Tc(t[f]);c._paths=c.paths(l,f,_[0],_[1]),rt!=m&&
(g.globalAlpha=rt=m)}}),S.forEach((c,f)=>{if(f>0&&c.show){let m=rt;rt!=c.alpha&&(g.globalAlpha=rt=c.alpha),c._paths!=null&&
ar(f,!1);{let _=c._paths!=null?c._paths.gaps:null,v=c.points.show(l,f,We,Ie,_),b=c.points.filter(l,f,v,_);(v||b)&&(c.points.
_paths=c.points.paths(l,f,We,Ie,b),ar(f,!0))}rt!=m&&(g.globalAlpha=rt=m),Be("drawSeries",f)}}),r&&(g.globalAlpha=rt=1)}}
function ir(r,c){let f=c?S[r].points:S[r];f._stroke=f.stroke(l,r),f._fill=f.fill(l,r)}function ar(r,c){let f=c?S[r].points:
S[r],{stroke:m,fill:_,clip:v,flags:b,_stroke:k=f._stroke,_fill:T=f._fill,_width:E=f.width}=f._paths;E=he(E*ae,3);let L=null,
N=E%2/2;c&&T==null&&(T=E>0?"#fff":k);let K=f.pxAlign==1&&N>0;if(K&&g.translate(N,N),!c){let ie=at-E/2,se=vt-E/2,ee=st+E,
B=Et+E;L=new Path2D,L.rect(ie,se,ee,B)}c?Wo(k,E,f.dash,f.cap,T,m,_,b,v):Mc(r,k,E,f.dash,f.cap,T,m,_,b,L,v),K&&g.translate(
-N,-N)}function Mc(r,c,f,m,_,v,b,k,T,E,L){let N=!1;T!=0&&G.forEach((K,ie)=>{if(K.series[0]==r){let se=S[K.series[1]],ee=t[K.
series[1]],B=(se._paths||Cl).band;un(B)&&(B=K.dir==1?B[0]:B[1]);let $,ve=null;se.show&&B&&wf(ee,We,Ie)?(ve=K.fill(l,ie)||
v,$=se._paths.clip):B=null,Wo(c,f,m,_,ve,b,k,T,E,L,$,B),N=!0}}),N||Wo(c,f,m,_,v,b,k,T,E,L)}let cr=fl|Ns;function Wo(r,c,f,m,_,v,b,k,T,E,L,N){
or(r,c,f,m,_),(T||E||N)&&(g.save(),T&&g.clip(T),E&&g.clip(E)),N?(k&cr)==cr?(g.clip(N),L&&g.clip(L),Il(_,b),Wl(r,v,c)):k&
Ns?(Il(_,b),g.clip(N),Wl(r,v,c)):k&fl&&(g.save(),g.clip(N),L&&g.clip(L),Il(_,b),g.restore(),Wl(r,v,c)):(Il(_,b),Wl(r,v,c)),
(T||E||N)&&g.restore()}function Wl(r,c,f){f>0&&(c instanceof Map?c.forEach((m,_)=>{g.strokeStyle=$l=_,g.stroke(m)}):c!=null&&
r&&g.stroke(c))}function Il(r,c){c instanceof Map?c.forEach((f,m)=>{g.fillStyle=In=m,g.fill(f)}):c!=null&&r&&g.fill(c)}function Ec(r,c,f,m){
let _=F[r],v;if(m<=0)v=[0,0];else{let b=_._space=_.space(l,r,c,f,m),k=_._incrs=_.incrs(l,r,c,f,m,b);v=Ip(c,f,k,m,b)}return _.
_found=v}function Io(r,c,f,m,_,v,b,k,T,E){let L=b%2/2;P==1&&g.translate(L,L),or(k,b,T,E,k),g.beginPath();let N,K,ie,se,ee=_+
(m==0||m==3?-v:v);f==0?(K=_,se=ee):(N=_,ie=ee);for(let B=0;B<r.length;B++)c[B]!=null&&(f==0?N=ie=r[B]:K=se=r[B],g.moveTo(
N,K),g.lineTo(ie,se));g.stroke(),P==1&&g.translate(-L,-L)}function Ac(r){let c=!0;return F.forEach((f,m)=>{if(!f.show)return;
let _=M[f.scale];if(_.min==null){f._show&&(c=!1,f._show=!1,zn(!1));return}else f._show||(c=!1,f._show=!0,zn(!1));let v=f.
side,b=v%2,{min:k,max:T}=_,[E,L]=Ec(m,k,T,b==0?J:C);if(L==0)return;let N=_.distr==2,K=f._splits=f.splits(l,m,k,T,E,L,N),
ie=_.distr==2?K.map($=>At[$]):K,se=_.distr==2?At[K[1]]-At[K[0]]:E,ee=f._values=f.values(l,f.filter(l,ie,m,L,se),m,L,se);
f._rotate=v==2?f.rotate(l,ee,m,L):0;let B=f._size;f._size=Rt(f.size(l,ee,m,r)),B!=null&&f._size!=B&&(c=!1)}),c}function Lc(r){
let c=!0;return nr.forEach((f,m)=>{let _=f(l,m,yn,r);_!=nn[m]&&(c=!1),nn[m]=_}),c}function Pc(){for(let r=0;r<F.length;r++){
let c=F[r];if(!c.show||!c._show)continue;let f=c.side,m=f%2,_,v,b=c.stroke(l,r),k=f==0||f==3?-1:1,[T,E]=c._found;if(c.label!=
null){let tt=c.labelGap*k,ft=Ve((c._lpos+tt)*ae);sr(c.labelFont[0],b,"center",f==2?"top":Ei),g.save(),m==1?(_=v=0,g.translate(
ft,Ve(vt+Et/2)),g.rotate((f==3?-_o:_o)/2)):(_=Ve(at+st/2),v=ft);let bn=ga(c.label)?c.label(l,r,T,E):c.label;g.fillText(bn,
_,v),g.restore()}if(E==0)continue;let L=M[c.scale],N=m==0?st:Et,K=m==0?at:vt,ie=c._splits,se=L.distr==2?ie.map(tt=>At[tt]):
ie,ee=L.distr==2?At[ie[1]]-At[ie[0]]:T,B=c.ticks,$=c.border,ve=B.show?B.size:0,Re=Ve(ve*ae),Ge=Ve((c.alignTo==2?c._size-
ve-c.gap:c.gap)*ae),de=c._rotate*-_o/180,Me=O(c._pos*ae),ct=(Re+Ge)*k,et=Me+ct;v=m==0?et:0,_=m==1?et:0;let St=c.font[0],
Lt=c.align==1?sl:c.align==2?ws:de>0?sl:de<0?ws:m==0?"center":f==3?ws:sl,It=de||m==1?"middle":f==2?"top":Ei;sr(St,b,Lt,It);
let ut=c.font[1]*c.lineGap,kt=ie.map(tt=>O(u(tt,L,N,K))),Pt=c._values;for(let tt=0;tt<Pt.length;tt++){let ft=Pt[tt];if(ft!=
null){m==0?_=kt[tt]:v=kt[tt],ft=""+ft;let bn=ft.indexOf(\`
\`)==-1?[ft]:ft.split(/\\n/gm);for(let nt=0;nt<bn.length;nt++){let Er=bn[nt];de?(g.save(),g.translate(_,v+nt*ut),g.rotate(
de),g.fillText(Er,0,0),g.restore()):g.fillText(Er,_,v+nt*ut)}}}B.show&&Io(kt,B.filter(l,se,r,E,ee),m,f,Me,Re,he(B.width*
ae,3),B.stroke(l,r),B.dash,B.cap);let zt=c.grid;zt.show&&Io(kt,zt.filter(l,se,r,E,ee),m,m==0?2:1,m==0?vt:at,m==0?Et:st,he(
zt.width*ae,3),zt.stroke(l,r),zt.dash,zt.cap),$.show&&Io([Me],[1],m==0?1:0,m==0?1:2,m==1?vt:at,m==1?Et:st,he($.width*ae,
3),$.stroke(l,r),$.dash,$.cap)}Be("drawAxes")}function zn(r){S.forEach((c,f)=>{f>0&&(c._paths=null,r&&(o==1?(c.min=null,
c.max=null):c.facets.forEach(m=>{m.min=null,m.max=null})))})}let zl=!1,zo=!1,yl=[];function Cc(){zo=!1;for(let r=0;r<yl.
length;r++)Be(...yl[r]);yl.length=0}function Un(){zl||(Nf(ur),zl=!0)}function Oc(r,c=!1){zl=!0,zo=c,r(l),ur(),c&&yl.length>
0&&queueMicrotask(Cc)}l.batch=Oc;function ur(){if(Ao&&(xc(),Ao=!1),Fn&&(gc(),Fn=!1),Fl){if(be(w,sl,_e),be(w,"top",De),be(
w,El,J),be(w,Al,C),be(x,sl,_e),be(x,"top",De),be(x,El,J),be(x,Al,C),be(d,El,Kt),be(d,Al,dn),y.width=Ve(Kt*ae),y.height=Ve(
dn*ae),F.forEach(({_el:r,_show:c,_size:f,_pos:m,side:_})=>{if(r!=null)if(c){let v=_===3||_===0?f:0,b=_%2==1;be(r,b?"left":
"top",m-v),be(r,b?"width":"height",f),be(r,b?"top":"left",b?De:_e),be(r,b?"height":"width",b?C:J),As(r,Mn)}else ht(r,Mn)}),
$l=In=Co=No=Do=Fo=Ho=Vo=Oo=null,rt=1,bl(!0),_e!=Dn||De!=mn||J!=Ht||C!=hn){zn(!1);let r=J/Ht,c=C/hn;if(Ze&&!_n&&V.left>=0){
V.left*=r,V.top*=c,Bn&&qt(Bn,Ve(V.left),0,J,C),Gn&&qt(Gn,0,Ve(V.top),J,C);for(let f=0;f<bt.length;f++){let m=bt[f];m!=null&&
($n[f]*=r,Wn[f]*=c,qt(m,Rt($n[f]),Rt(Wn[f]),J,C))}}if(ye.show&&!Hl&&ye.left>=0&&ye.width>0){ye.left*=r,ye.width*=r,ye.top*=
c,ye.height*=c;for(let f in Ko)be(Kn,f,ye[f])}Dn=_e,mn=De,Ht=J,hn=C}Be("setSize"),Fl=!1}Kt>0&&dn>0&&(g.clearRect(0,0,y.width,
y.height),Be("drawClear"),q.forEach(r=>r()),Be("draw")),ye.show&&Hl&&(Ul(ye),Hl=!1),Ze&&_n&&(wn(null,!0,!1),_n=!1),X.show&&
X.live&&wt&&(qo(),wt=!1),h||(h=!0,l.status=1,Be("ready")),gl=!1,zl=!1}l.redraw=(r,c)=>{Fn=c||!1,r!==!1?on(A,R.min,R.max):
Un()};function Uo(r,c){let f=M[r];if(f.from==null){if(Ke==0){let m=f.range(l,c.min,c.max,r);c.min=m[0],c.max=m[1]}if(c.min>
c.max){let m=c.min;c.min=c.max,c.max=m}if(Ke>1&&c.min!=null&&c.max!=null&&c.max-c.min<1e-16)return;r==A&&f.distr==2&&Ke>
0&&(c.min=Nt(c.min,t[0]),c.max=Nt(c.max,t[0]),c.min==c.max&&c.max++),U[r]=c,Ao=!0,Un()}}l.setScale=Uo;let Bo,Go,Bn,Gn,fr,
pr,qn,jn,dr,mr,ge,xe,ln=!1,Ye=V.drag,ze=Ye.x,Ue=Ye.y;Ze&&(V.x&&(Bo=Tt(lf,x)),V.y&&(Go=Tt(of,x)),R.ori==0?(Bn=Bo,Gn=Go):(Bn=
Go,Gn=Bo),ge=V.left,xe=V.top);let ye=l.select=Oe({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Kn=ye.show?Tt(
nf,ye.over?x:w):null;function Ul(r,c){if(ye.show){for(let f in r)ye[f]=r[f],f in Ko&&be(Kn,f,r[f]);c!==!1&&Be("setSelect")}}
l.setSelect=Ul;function Nc(r){if(S[r].show)Ne&&As(Te[r],Mn);else if(Ne&&ht(Te[r],Mn),Ze){let f=Vn?bt[0]:bt[r];f!=null&&qt(
f,-10,-10,J,C)}}function on(r,c,f){Uo(r,{min:c,max:f})}function $t(r,c,f,m){c.focus!=null&&$c(r),c.show!=null&&S.forEach(
(_,v)=>{v>0&&(r==v||r==null)&&(_.show=c.show,Nc(v),o==2?(on(_.facets[0].scale,null,null),on(_.facets[1].scale,null,null)):
on(_.scale,null,null),Un())}),f!==!1&&Be("setSeries",r,c),m&&Sl("setSeries",l,r,c)}l.setSeries=$t;function Dc(r,c){Oe(G[r],
c)}function Fc(r,c){r.fill=ne(r.fill||null),r.dir=re(r.dir,-1),c=c??G.length,G.splice(c,0,r)}function Hc(r){r==null?G.length=
0:G.splice(r,1)}l.addBand=Fc,l.setBand=Dc,l.delBand=Hc;function Vc(r,c){S[r].alpha=c,Ze&&bt[r]!=null&&(bt[r].style.opacity=
c),Ne&&Te[r]&&(Te[r].style.opacity=c)}let Yt,sn,vn,Yn={focus:!0};function $c(r){if(r!=vn){let c=r==null,f=Vt.alpha!=1;S.
forEach((m,_)=>{if(o==1||_>0){let v=c||_==0||_==r;m._focus=c?null:v,f&&Vc(_,v?1:Vt.alpha)}}),vn=r,f&&Un()}}Ne&&Hn&&Xe(Ci,
ce,r=>{V._lock||(gn(r),vn!=null&&$t(null,Yn,!0,Pe.setSeries))});function Wt(r,c,f){let m=M[c];f&&(r=r/ae-(m.ori==1?De:_e));
let _=J;m.ori==1&&(_=C,r=_-r),m.dir==-1&&(r=_-r);let v=m._min,b=m._max,k=r/_,T=v+(b-v)*k,E=m.distr;return E==3?al(10,T):
E==4?Sf(T,m.asinh):E==100?m.bwd(T):T}function Wc(r,c){let f=Wt(r,A,c);return Nt(f,t[0],We,Ie)}l.valToIdx=r=>Nt(r,t[0]),l.
posToIdx=Wc,l.posToVal=Wt,l.valToPos=(r,c,f)=>M[c].ori==0?i(r,M[c],f?st:J,f?at:0):a(r,M[c],f?Et:C,f?vt:0),l.setCursor=(r,c,f)=>{
ge=r.left,xe=r.top,wn(null,c,f)};function hr(r,c){be(Kn,sl,ye.left=r),be(Kn,El,ye.width=c)}function _r(r,c){be(Kn,"top",
ye.top=r),be(Kn,Al,ye.height=c)}let vl=R.ori==0?hr:_r,wl=R.ori==1?hr:_r;function Ic(){if(Ne&&X.live)for(let r=o==2?1:0;r<
S.length;r++){if(r==0&&yt)continue;let c=X.values[r],f=0;for(let m in c)Ft[r][f++].firstChild.nodeValue=c[m]}}function qo(r,c){
if(r!=null&&(r.idxs?r.idxs.forEach((f,m)=>{pe[m]=f}):Rf(r.idx)||pe.fill(r.idx),X.idx=pe[0]),Ne&&X.live){for(let f=0;f<S.
length;f++)(f>0||o==1&&!yt)&&zc(f,pe[f]);Ic()}wt=!1,c!==!1&&Be("setLegend")}l.setLegend=qo;function zc(r,c){let f=S[r],m=r==
0&&Z==2?At:t[r],_;yt?_=f.values(l,r,c)??tn:(_=f.value(l,c==null?null:m[c],r,c),_=_==null?tn:{_}),X.values[r]=_}function wn(r,c,f){
dr=ge,mr=xe,[ge,xe]=V.move(l,ge,xe),V.left=ge,V.top=xe,Ze&&(Bn&&qt(Bn,Ve(ge),0,J,C),Gn&&qt(Gn,0,Ve(xe),J,C));let m,_=We>
Ie;Yt=me,sn=null;let v=R.ori==0?J:C,b=R.ori==1?J:C;if(ge<0||Ke==0||_){m=V.idx=null;for(let k=0;k<S.length;k++){let T=bt[k];
T!=null&&qt(T,-10,-10,J,C)}Hn&&$t(null,Yn,!0,r==null&&Pe.setSeries),X.live&&(pe.fill(m),wt=!0)}else{let k,T,E;o==1&&(k=R.
ori==0?ge:xe,T=Wt(k,A),m=V.idx=Nt(T,t[0],We,Ie),E=H(t[0][m],R,v,0));let L=-10,N=-10,K=0,ie=0,se=!0,ee="",B="";for(let $=o==
2?1:0;$<S.length;$++){let ve=S[$],Re=pe[$],Ge=Re==null?null:o==1?t[$][Re]:t[$][1][Re],de=V.dataIdx(l,$,m,T),Me=de==null?
null:o==1?t[$][de]:t[$][1][de];if(wt=wt||Me!=Ge||de!=Re,pe[$]=de,$>0&&ve.show){let ct=de==null?-10:de==m?E:H(o==1?t[0][de]:
t[$][0][de],R,v,0),et=Me==null?-10:j(Me,o==1?M[ve.scale]:M[ve.facets[1].scale],b,0);if(Hn&&Me!=null){let St=R.ori==1?ge:
xe,Lt=$e(Vt.dist(l,$,de,et,St));if(Lt<Yt){let It=Vt.bias;if(It!=0){let ut=Wt(St,ve.scale),kt=Me>=0?1:-1,Pt=ut>=0?1:-1;Pt==
kt&&(Pt==1?It==1?Me>=ut:Me<=ut:It==1?Me<=ut:Me>=ut)&&(Yt=Lt,sn=$)}else Yt=Lt,sn=$}}if(wt||Vn){let St,Lt;R.ori==0?(St=ct,
Lt=et):(St=et,Lt=ct);let It,ut,kt,Pt,zt,tt,ft=!0,bn=Qe.bbox;if(bn!=null){ft=!1;let nt=bn(l,$);kt=nt.left,Pt=nt.top,It=nt.
width,ut=nt.height}else kt=St,Pt=Lt,It=ut=Qe.size(l,$);if(tt=Qe.fill(l,$),zt=Qe.stroke(l,$),Vn)$==sn&&Yt<=Vt.prox&&(L=kt,
N=Pt,K=It,ie=ut,se=ft,ee=tt,B=zt);else{let nt=bt[$];nt!=null&&($n[$]=kt,Wn[$]=Pt,$i(nt,It,ut,ft),Hi(nt,tt,zt),qt(nt,Rt(kt),
Rt(Pt),J,C))}}}}if(Vn){let $=Vt.prox,ve=vn==null?Yt<=$:Yt>$||sn!=vn;if(wt||ve){let Re=bt[0];Re!=null&&($n[0]=L,Wn[0]=N,$i(
Re,K,ie,se),Hi(Re,ee,B),qt(Re,Rt(L),Rt(N),J,C))}}}if(ye.show&&ln)if(r!=null){let[k,T]=Pe.scales,[E,L]=Pe.match,[N,K]=r.cursor.
sync.scales,ie=r.cursor.drag;if(ze=ie._x,Ue=ie._y,ze||Ue){let{left:se,top:ee,width:B,height:$}=r.select,ve=r.scales[N].ori,
Re=r.posToVal,Ge,de,Me,ct,et,St=k!=null&&E(k,N),Lt=T!=null&&L(T,K);St&&ze?(ve==0?(Ge=se,de=B):(Ge=ee,de=$),Me=M[k],ct=H(
Re(Ge,N),Me,v,0),et=H(Re(Ge+de,N),Me,v,0),vl(Dt(ct,et),$e(et-ct))):vl(0,v),Lt&&Ue?(ve==1?(Ge=se,de=B):(Ge=ee,de=$),Me=M[T],
ct=j(Re(Ge,K),Me,b,0),et=j(Re(Ge+de,K),Me,b,0),wl(Dt(ct,et),$e(et-ct))):wl(0,b)}else Yo()}else{let k=$e(dr-fr),T=$e(mr-pr);
if(R.ori==1){let K=k;k=T,T=K}ze=Ye.x&&k>=Ye.dist,Ue=Ye.y&&T>=Ye.dist;let E=Ye.uni;E!=null?ze&&Ue&&(ze=k>=E,Ue=T>=E,!ze&&
!Ue&&(T>k?Ue=!0:ze=!0)):Ye.x&&Ye.y&&(ze||Ue)&&(ze=Ue=!0);let L,N;ze&&(R.ori==0?(L=qn,N=ge):(L=jn,N=xe),vl(Dt(L,N),$e(N-L)),
Ue||wl(0,b)),Ue&&(R.ori==1?(L=qn,N=ge):(L=jn,N=xe),wl(Dt(L,N),$e(N-L)),ze||vl(0,v)),!ze&&!Ue&&(vl(0,0),wl(0,0))}if(Ye._x=
ze,Ye._y=Ue,r==null){if(f){if(Mr!=null){let[k,T]=Pe.scales;Pe.values[0]=k!=null?Wt(R.ori==0?ge:xe,k):null,Pe.values[1]=T!=
null?Wt(R.ori==1?ge:xe,T):null}Sl(bs,l,ge,xe,J,C,m)}if(Hn){let k=f&&Pe.setSeries,T=Vt.prox;vn==null?Yt<=T&&$t(sn,Yn,!0,k):
Yt>T?$t(null,Yn,!0,k):sn!=vn&&$t(sn,Yn,!0,k)}}wt&&(X.idx=m,qo()),c!==!1&&Be("setCursor")}let rn=null;Object.defineProperty(
l,"rect",{get(){return rn==null&&bl(!1),rn}});function bl(r=!1){r?rn=null:(rn=x.getBoundingClientRect(),Be("syncRect",rn))}
function gr(r,c,f,m,_,v,b){V._lock||ln&&r!=null&&r.movementX==0&&r.movementY==0||(jo(r,c,f,m,_,v,b,!1,r!=null),r!=null?wn(
null,!0,!0):wn(c,!0,!1))}function jo(r,c,f,m,_,v,b,k,T){if(rn==null&&bl(!1),gn(r),r!=null)f=r.clientX-rn.left,m=r.clientY-
rn.top;else{if(f<0||m<0){ge=-10,xe=-10;return}let[E,L]=Pe.scales,N=c.cursor.sync,[K,ie]=N.values,[se,ee]=N.scales,[B,$]=Pe.
match,ve=c.axes[0].side%2==1,Re=R.ori==0?J:C,Ge=R.ori==1?J:C,de=ve?v:_,Me=ve?_:v,ct=ve?m:f,et=ve?f:m;if(se!=null?f=B(E,se)?
u(K,M[E],Re,0):-10:f=Re*(ct/de),ee!=null?m=$(L,ee)?u(ie,M[L],Ge,0):-10:m=Ge*(et/Me),R.ori==1){let St=f;f=m,m=St}}T&&(c==
null||c.cursor.event.type==bs)&&((f<=1||f>=J-1)&&(f=Tn(f,J)),(m<=1||m>=C-1)&&(m=Tn(m,C))),k?(fr=f,pr=m,[qn,jn]=V.move(l,
f,m)):(ge=f,xe=m)}let Ko={width:0,height:0,left:0,top:0};function Yo(){Ul(Ko,!1)}let yr,vr,wr,br;function Sr(r,c,f,m,_,v,b){
ln=!0,ze=Ue=Ye._x=Ye._y=!1,jo(r,c,f,m,_,v,b,!0,!1),r!=null&&(Xe(Ss,Ms,kr,!1),Sl(Li,l,qn,jn,J,C,null));let{left:k,top:T,width:E,
height:L}=ye;yr=k,vr=T,wr=E,br=L}function kr(r,c,f,m,_,v,b){ln=Ye._x=Ye._y=!1,jo(r,c,f,m,_,v,b,!1,!0);let{left:k,top:T,width:E,
height:L}=ye,N=E>0||L>0,K=yr!=k||vr!=T||wr!=E||br!=L;if(N&&K&&Ul(ye),Ye.setScale&&N&&K){let ie=k,se=E,ee=T,B=L;if(R.ori==
1&&(ie=T,se=L,ee=k,B=E),ze&&on(A,Wt(ie,A),Wt(ie+se,A)),Ue)for(let $ in M){let ve=M[$];$!=A&&ve.from==null&&ve.min!=me&&on(
$,Wt(ee+B,$),Wt(ee,$))}Yo()}else V.lock&&(V._lock=!V._lock,wn(c,!0,r!=null));r!=null&&(Nn(Ss,Ms),Sl(Ss,l,ge,xe,J,C,null))}
function Uc(r,c,f,m,_,v,b){if(V._lock)return;gn(r);let k=ln;if(ln){let T=!0,E=!0,L=10,N,K;R.ori==0?(N=ze,K=Ue):(N=Ue,K=ze),
N&&K&&(T=ge<=L||ge>=J-L,E=xe<=L||xe>=C-L),N&&T&&(ge=ge<qn?0:J),K&&E&&(xe=xe<jn?0:C),wn(null,!0,!0),ln=!1}ge=-10,xe=-10,pe.
fill(null),wn(null,!0,!0),k&&(ln=k)}function xr(r,c,f,m,_,v,b){V._lock||(gn(r),Po(),Yo(),r!=null&&Sl(Oi,l,ge,xe,J,C,null))}
function Tr(){F.forEach(zp),Lo(l.width,l.height,!0)}En(go,il,Tr);let Jn={};Jn.mousedown=Sr,Jn.mousemove=gr,Jn.mouseup=kr,
Jn.dblclick=xr,Jn.setSeries=(r,c,f,m)=>{let _=Pe.match[2];f=_(l,c,f),f!=-1&&$t(f,m,!0,!1)},Ze&&(Xe(Li,x,Sr),Xe(bs,x,gr),
Xe(Pi,x,r=>{gn(r),bl(!1)}),Xe(Ci,x,Uc),Xe(Oi,x,xr),Ds.add(l),l.syncRect=bl);let Bl=l.hooks=e.hooks||{};function Be(r,c,f){
zo?yl.push([r,c,f]):r in Bl&&Bl[r].forEach(m=>{m.call(null,l,c,f)})}(e.plugins||[]).forEach(r=>{for(let c in r.hooks)Bl[c]=
(Bl[c]||[]).concat(r.hooks[c])});let Rr=(r,c,f)=>f,Pe=Oe({key:null,setSeries:!1,filters:{pub:Bi,sub:Bi},scales:[A,S[1]?S[1].
scale:null],match:[Gi,Gi,Rr],values:[null,null]},V.sync);Pe.match.length==2&&Pe.match.push(Rr),V.sync=Pe;let Mr=Pe.key,Jo=Ia(
Mr);function Sl(r,c,f,m,_,v,b){Pe.filters.pub(r,c,f,m,_,v,b)&&Jo.pub(r,c,f,m,_,v,b)}Jo.sub(l);function Bc(r,c,f,m,_,v,b){
Pe.filters.sub(r,c,f,m,_,v,b)&&Jn[r](null,c,f,m,_,v,b)}l.pub=Bc;function Gc(){Jo.unsub(l),Ds.delete(l),pn.clear(),Ls(go,
il,Tr),p.remove(),ce?.remove(),Be("destroy")}l.destroy=Gc;function Qo(){Be("init",e,t),lr(t||e.data,!1),U[A]?Uo(A,U[A]):
Po(),Hl=ye.show&&(ye.width>0||ye.height>0),_n=wt=!0,Lo(e.width,e.height)}return S.forEach(tr),F.forEach(kc),n?n instanceof
HTMLElement?(n.appendChild(p),Qo()):n(l,Qo):Qo(),l}Je.assign=Oe;Je.fmtNum=zs;Je.rangeNum=yo;Je.rangeLog=bo;Je.rangeAsinh=
Ws;Je.orient=Ln;Je.pxRatio=ae;Je.join=Of;Je.fmtDate=Bs,Je.tzDate=Bf;Je.sync=Ia;{Je.addGap=Rp,Je.clipGaps=xo;let e=Je.paths=
{points:ja};e.linear=Ya,e.stepped=Ap,e.bars=Lp,e.spline=Cp}var ec=130,Up=62,Bp=1,Gp="12px system-ui, sans-serif",Qs=e=>getComputedStyle(document.documentElement).getPropertyValue(
e),qp=Array.from({length:50},(e,t)=>2**t),Xa=e=>({font:Gp,stroke:()=>Qs("--faint"),grid:{stroke:()=>Qs("--grid"),width:1},
ticks:{show:!1},values:(t,n)=>n.map(l=>e(l,n[1]-n[0]))}),jp=(e,t,n,l)=>({width:n,height:ec,legend:{show:!1},cursor:{sync:{
key:"time"},drag:{x:!1,y:!1},y:!1},scales:{y:{range:(o,i,a)=>[0,Math.max(a??0,Bp)*1.1]}},axes:[{...Xa((o,i)=>(i<60?Bt:li)(
o*1e3)),space:80,size:26},{...Xa(t),space:35,size:Up,...t===Zn?{incrs:qp}:{}}],series:[{},...e.map(({color:o,label:i})=>({
label:i,stroke:()=>Qs(o),width:1.5,points:{show:!1}}))],hooks:{setCursor:[({cursor:o})=>l(o.idx??null)]}}),Kp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:ec}));n.observe(t);let l=matchMedia("(prefers-color-scheme: dark)"),o=()=>e.redraw();
return l.addEventListener("change",o),()=>{n.disconnect(),l.removeEventListener("change",o),e.destroy()}},Yp=e=>e.findLast(
t=>t!==null)??null,Pn=({everyMs:e,format:t,fromMs:n,lines:l,title:o})=>{let i=Ut(null),a=Ut(),[u,h]=qe(null),p=ei(),y=kn(
()=>[l[0].values.map((d,w)=>(n+w*e)/1e3),...l.map(({values:d})=>[...d])],[n,e,...l.map(({values:g})=>g)]);return pt(()=>{
let g=jp(l,t,i.current.clientWidth,h);return a.current=new Je(g,y,i.current),Kp(a.current,i.current)},[]),pt(()=>a.current?.
setData(y),[y]),s("figure",{class:"chart","aria-labelledby":p,children:[s("figcaption",{id:p,children:[s("strong",{children:o}),
l.map(({color:g,label:d,values:w})=>s("span",{class:\`legend \${g.slice(2)}\`,children:[d," ",s("b",{children:t(u===null?Yp(
w):w[u])})]},d)),u===null?null:s("time",{children:Bt(n+u*e)})]}),s("div",{ref:i,"aria-hidden":"true"})]})},Nl={width:100,
height:20},tc=({values:e})=>{let t=e.slice(fo([e])),n=Math.max(.001,...t.map(o=>o??0)),l=t.flatMap((o,i)=>o===null?[]:[\`\${(i/
Math.max(1,t.length-1)*Nl.width).toFixed(1)},\${(Nl.height-1-o/n*(Nl.height-2)).toFixed(1)}\`]);return s("svg",{class:"spa\\
rk",viewBox:\`0 0 \${Nl.width} \${Nl.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:s("polyline",{points:l.
join(" ")})})};var Jp=({overview:{everyMs:e,fromMs:t},series:n})=>{let l=fo(Object.values(n));return{times:{everyMs:e,fromMs:t+l*e},series:nl(
n,o=>o.slice(l))}},Eo=e=>{let{series:t,times:n}=kn(()=>Jp(e),[e.series]);return s("div",{class:"charts",children:[s(Pn,{
...n,title:"Calls per second",format:Fe,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"failed",values:t.errors,
color:"--line-2"}]}),s(Pn,{...n,title:"Latency",format:je,lines:[{label:"p50",values:t.p50,color:"--line-1"},{label:"p99",
values:t.p99,color:"--line-2"}]}),s(Pn,{...n,title:"Event loop",format:je,lines:[{label:"blocked for",values:t.lag,color:"\\
--line-1"}]}),s(Pn,{...n,title:"Processes",format:Fe,lines:[{label:"running",values:t.processes,color:"--line-1"}]}),s(Pn,
{...n,title:"Moves per second",format:Fe,lines:[{label:"processes",values:t.moves,color:"--line-1"}]}),s(Pn,{...n,title:"\\
Memory",format:Zn,lines:[{label:"used",values:t.memory,color:"--line-1"}]})]})};var Qp=3e3,Zp=async e=>{let t=(await(await Qt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:l,stays:o}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(l===0)return;let i=o.map(({detail:a,
name:u})=>\`\${u}: \${a}\`).join("; ");throw new Error(\`\${Ae(l,"process","processes")} could not be moved. \${i}\`)},Xp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):s("ul",{class:"list",children:[e.map(({name:l,sworm:o,waiting:i})=>s("li",{children:[s(Ct,{name:l,
sworm:o})," ",s("span",{children:[Ae(i,"message")," waiting"]})]},\`\${o}/\${l}\`)),n.map(({calls:l,mostly:o,ms:i,name:a="",
sworm:u})=>s("li",{children:[s(Ct,{name:a,sworm:u})," ",s("span",{children:[je(i)," per call, mostly ",Rl[o],"; ",Ae(l,"\\
call")]})]},\`\${u}/\${a}/slow\`))]})},nc=({id:e,minutes:t,overview:n})=>{let l=Le("nodes",{},Qp),o=ll(n).find(({node:p})=>p.
node===e);if(o===void 0)return s("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:i,node:a,
status:u}=o,h=a.status!=="alive";return s(I,{children:[s("section",{"aria-labelledby":"node",children:[s("header",{children:[
s("h2",{id:"node",children:e}),s(cn,{level:i,children:u}),s("span",{children:Ae(a.names,"process","processes")}),s(ol,{minutes:t})]}),
a.isSilent&&!h?s("p",{class:"hint",children:"It does not respond, or runs an earlier release that does not record these \\
values"}):null,s(Eo,{overview:n,series:a.series})]}),s("section",{"aria-labelledby":"slow-messages",children:[s("h2",{id:"\\
slow-messages",children:"Messages on this node"}),s(vs,{minutes:t,node:e})]}),s("section",{"aria-labelledby":"slow-proce\\
sses",children:[s("h2",{id:"slow-processes",children:"Busiest processes"}),s(He,{live:l,children:p=>{let y=p.find(({node:g})=>g===
e);return y===void 0||"error"in y?s("p",{class:"empty",children:y?.error??"The node sends no data"}):s(Xp,{...y})}})]}),
s("section",{"aria-labelledby":"maintenance",children:[s("h2",{id:"maintenance",children:"Maintenance"}),s("div",{class:"\\
actions",children:[s(Gt,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e}\\
 no new processes? Those that it has stay.\`,act:async()=>{await Qt(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:h}),
s(Gt,{label:"Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>Zp(
e),disabled:h})]})]})]})};var ed=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,show:({node:e})=>s(dt,{...e})},{id:"status",label:"St\\
atus",isText:!0,value:({status:e})=>e,show:({level:e,status:t})=>s(cn,{level:e,children:t})},{id:"calls",label:"Calls/s",
value:({recent:e})=>e.calls,show:({node:e,recent:t})=>s(I,{children:[s(tc,{values:e.series.calls})," ",Fe(t.calls)]})},{
id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,show:({recent:e})=>Fe(e.errors)},{id:"p50",label:"p\\
50",isMinor:!0,value:({recent:e})=>e.p50,show:({recent:e})=>je(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,show:({
recent:e})=>je(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,show:({node:e})=>Fe(e.names)},
{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,show:({recent:e})=>Zn(e.memory)}],lc=({minutes:e,overview:t})=>s(
I,{children:[s("section",{"aria-labelledby":"cluster",children:[s("header",{children:[s("h2",{id:"cluster",children:"Clu\\
ster"}),s(ol,{minutes:e})]}),s(Eo,{overview:t,series:t.cluster})]}),s("section",{"aria-labelledby":"nodes",children:[s("\\
header",{children:[s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"hint",children:"Typical values of the last minute"})]}),
s(tl,{caption:"Nodes, with typical values of the last minute",columns:ed,rows:ll(t),keyOf:({node:n})=>n.node,empty:"No n\\
odes"})]})]});var td=1e4,oc=({unreadable:e,value:t})=>s(I,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(co,{text:ao(t)})]}),nd=({collection:e,collections:t,entries:n,hasMore:l})=>{let{path:o,query:i}=we(),a=JSON.
stringify(n.at(-1)?.key);return s(I,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(u=>s("a",{href:te(o,{collection:u}),"aria-current":u===e?"true":void 0,children:u},u))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:u,...h})=>s("div",
{children:[s("dt",{children:u}),s("dd",{children:s(oc,{...h})})]},JSON.stringify(u)))}),s("p",{class:"pages",children:[s(
"span",{children:i.after===void 0?null:s("a",{href:te(o,{collection:e}),children:"First page"})}),l?s("a",{href:te(o,{collection:e,
after:a}),children:"Next page"}):null]})]})},sc=({name:e,sworm:t})=>{let{after:n,collection:l}=we().query;return s(I,{children:[
s("h3",{children:"Stored state"}),s(He,{live:Le("contents",{sworm:t,name:e,collection:l,after:n},td),children:i=>"whyNot"in
i?s("p",{class:"hint sentence",children:i.whyNot}):s(I,{children:[s(oc,{value:i.state,unreadable:i.unreadable}),i.collection===
void 0?null:s(nd,{...i})]})})]})};var ld=({ageMs:e,message:t,name:n,sworm:l,why:o})=>s("li",{children:[s("strong",{children:t})," to ",s(Ct,{sworm:l,name:n}),
" ",s("span",{class:"hint",children:["in ",l,", for ",je(e)]}),s("div",{children:o})]}),rc=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),ic=({firstSenders:e,oldest:t,pending:n,senders:l})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:Ae(n,"pending send")}),s("ol",{class:"list",children:[t.
map((o,i)=>s(ld,{...o},i)),s(rc,{count:n-t.length})]})]}),l===0?null:s("div",{children:[s("h3",{children:[Ae(l,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:o,sworm:i},a)=>s("li",{children:[s(Ct,{sworm:i,name:o})," ",
s("span",{class:"hint",children:["in ",i]})]},a)),s(rc,{count:l-e.length})]})]})]});var od=2e3,sd={down:"critical",waiting:"warning",moving:"warning"},en=({children:e,label:t})=>s("div",{children:[s("dt",
{children:t}),s("dd",{children:e})]}),rd=(e,t=[])=>{let n=new Map;for(let{message:o}of t)n.set(o,(n.get(o)??0)+1);let l=[
...n].map(([o,i])=>i===1?o:\`\${i} × \${o}\`);return t.length<e&&l.push("…"),e===0?"empty":\`\${Ae(e,"message")}: \${l.join(
", ")}\`},id=({found:e})=>{let{aliases:t=[],aliveSince:n,groups:l=[],holder:o,keptBy:i,mailbox:a,metadata:u,timers:h=[],type:p,
waiting:y}=e;return s("dl",{class:"facts",children:[p===void 0?null:s(en,{label:"Type",children:p}),y===void 0?null:s(en,
{label:"Mailbox",children:rd(y,a)}),n===void 0?null:s(en,{label:"State kept since",children:s(mt,{ms:n})}),i.length===0?
null:s(en,{label:"Copies of its state",children:i.join(", ")}),t.length===0?null:s(en,{label:"Other names",children:t.join(
", ")}),l.length===0?null:s(en,{label:"Groups",children:l.join(", ")}),h.length===0?null:s(en,{label:"Timers",children:h.
map(({atMs:g,everyMs:d,id:w,message:x})=>s("div",{children:[x," ",d===void 0?s(I,{children:["at ",s(mt,{ms:g})]}):\`every\\
 \${je(d)}\`]},w))}),u==null?null:s(en,{label:"Metadata",children:s("pre",{children:JSON.stringify(u,null,2)})}),o===void 0?
null:s(en,{label:"Epoch",children:o.epoch})]})},ad=({name:e,sworm:t,view:n})=>s(He,{live:ii({sworm:t,name:e,view:n}),children:l=>s(
"pre",{children:JSON.stringify(l,null,2)})}),cd=({candidates:e,holder:t,name:n,onDone:l,sworm:o})=>{let i=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(el),[a,u]=qe(""),h=i.includes(a)?a:i[0],p=(y,g={})=>async()=>{await Qt(y,{body:{sworm:o,name:n,
...g}}),l()};return s("div",{class:"actions",children:[h===void 0?null:s(I,{children:[s("label",{children:["Move to"," ",
s("select",{value:h,onChange:({currentTarget:{value:y}})=>u(y),children:i.map(y=>s("option",{value:y,children:y},y))})]}),
s(Gt,{label:"Move",question:\`Move \${n} to \${h}?\`,act:p("move",{node:h})})]}),s(Gt,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:p("restart")}),s(Gt,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:p("end"),isDangerous:!0})]})},ac=({name:e,sworm:t})=>{let[n,l]=qe(0),o=Le("why",{sworm:t,
name:e},od,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("h2",{id:"process",children:e}),
s("span",{class:"hint",children:["in ",t]})]}),s(He,{live:o,children:i=>s(I,{children:[s("p",{class:"place",children:[s(
cn,{level:sd[i.status]??"ok",children:i.status})," ",i.holder===void 0?null:s(I,{children:["on ",s(dt,{node:i.holder.node})]}),
i.status!=="moving"||i.pendingMove===void 0?null:s(I,{children:[", moves to ",s(dt,{node:i.pendingMove})]})]}),s("p",{children:[
s("strong",{children:"Why there?"})," ",i.why]}),i.holder===void 0?null:s(cd,{...i,name:e,sworm:t,onDone:()=>l(a=>a+1)}),
i.sends===void 0?null:s(ic,{...i.sends}),s("div",{class:"columns",children:[s("div",{hidden:i.history.length===0,children:[
s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:i.history.toReversed().map(({atMs:a,what:u})=>s(
"li",{children:[s(mt,{ms:a})," ",s("span",{children:u})]},\`\${a} \${u}\`))})]}),s("div",{children:[s("h3",{children:"Detail\\
s"}),s(id,{found:i})]})]}),i.views?.map(a=>s("div",{children:[s("h3",{children:["View “",a,"”"]}),s(ad,{name:e,sworm:t,
view:a})]},a)),s(sc,{name:e,sworm:t})]})})]})};var Zs=5e3,cc=100,ud=1e3,uc="results",fc=()=>[...document.querySelectorAll(\`#\${uc} a.name\`)],pc=()=>{let{path:[e],query:t}=we(),
n=Ut(null),l=e==="processes";pt(()=>{let a=u=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");u.
key!=="/"||h||u.ctrlKey||u.metaKey||(u.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let o=a=>xt(te(["processes"],{text:a,sworm:l?t.sworm:void 0}),l),i=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),fc()[0]?.focus())};return s("form",{role:"search",onSubmit:a=>{a.preventDefault(),
l&&xt(te(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:l?t.text??"":"",onInput:({currentTarget:{value:a}})=>o(a),
onKeyDown:i})})},fd=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=fc(),l=n.indexOf(
document.activeElement)+t;l<0?document.querySelector("[role=search] input").focus():n[l]?.focus()},pd=({sworm:e,text:t})=>{
let n=Le("stored",{sworm:e,prefix:t,limit:cc},Zs),l=n.data?.names.filter(({isAsleep:o})=>o)??[];return n.error!==void 0?
s("p",{class:"error",children:["The store of ",e,": ",n.error]}):l.length===0?null:s(I,{children:[s("h3",{children:["Asl\\
eep in ",e]}),s("ol",{class:"list",children:l.map(({name:o})=>s("li",{children:s(Ct,{class:"name",name:o,sworm:e})},o))})]})},
dd=({isPartial:e,matches:t,names:n})=>s(I,{children:[s("p",{class:"hint",role:"status",children:[t===0?"No process in me\\
mory has such a name":Ae(t,"process","processes"),t===ud?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",
e?". There are too many names to search all of them: type the whole name":""]}),s("table",{children:[s("caption",{class:"\\
unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"col",children:"Name"}),s("th",{scope:"\\
col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"Sworm"}),s("th",{scope:"col",children:"\\
Node"})]})}),s("tbody",{id:uc,onKeyDown:fd,children:n.map(({name:l,node:o,sworm:i,type:a})=>s("tr",{children:[s("td",{children:s(
Ct,{class:"name",name:l,sworm:i})}),s("td",{class:"minor",children:a}),s("td",{class:"minor",children:i}),s("td",{children:s(
dt,{node:o})})]},JSON.stringify([i,l])))})]})]}),md=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n} (\${t} in m\\
emory, \${e} asleep)\`,dc=()=>{let{query:e}=we(),{sworm:t="",text:n=""}=e,l=Le("find",{text:n,sworm:t,limit:cc},Zs),{data:o=[]}=Le(
"sworms",{},Zs),i=o.filter(u=>u.isStored&&(t===""||u.sworm===t));pt(()=>{if(e.open===void 0||l.isStale||l.data===void 0)
return;let[u]=l.data.names;xt(te(["processes"],{text:n,sworm:t}),!0),u!==void 0&&xt(Xn(u.sworm,u.name))},[e.open,l.data]);
let a=u=>xt(te(["processes"],{text:n,sworm:u}),!0);return s("section",{"aria-labelledby":"processes",children:[s("header",
{children:[s("h2",{id:"processes",children:"Processes"}),s("label",{children:["in"," ",s("select",{value:t,onChange:({currentTarget:{
value:u}})=>a(u),children:[s("option",{value:"",children:"all sworms"}),o.map(u=>s("option",{value:u.sworm,children:md(u)},
u.sworm))]})]})]}),s(He,{live:l,children:u=>s(dd,{...u})}),i.map(({sworm:u})=>s(pd,{sworm:u,text:n},u))]})};var hd=3e3,mc={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},hc={node:"",
process:"processes",execution:"workflows"},_d=(e,{data:t})=>{let[n="",l="",o=""]=e.path,i=ys(e);return n==="messages"?s(
Ri,{minutes:i}):n==="processes"?s(dc,{}):n==="process"?s(ac,{sworm:l,name:o},\`\${l}/\${o}\`):n==="workflows"?s(yi,{chosen:l}):
n==="execution"?s(wi,{workflow:l,id:o},\`\${l}/\${o}\`):n==="events"?s(ci,{}):t===void 0?null:n==="node"?s(nc,{id:l,overview:t,
minutes:i},l):s(lc,{overview:t,minutes:i})},gd=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),si(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),yd=e=>{let t=Ut(null),n=Ut(e);return pt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},vd=({onToken:e})=>{let t=we(),[n=""]=t.path,l=yd(t.path.join("/")),i=Le("overview",{minutes:n===
""||n==="node"?ys(t):1},hd),a=[...t.path.slice(1),mc[hc[n]??n],"Sworm"];return pt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s(I,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(mc).map(([u,h])=>s("a",{href:te([u]),"aria-current":u===(hc[n]??n)?"page":void 0,children:h},u))}),
s(pc,{})]}),i.needsToken?s(gd,{onToken:e}):s(I,{children:[s(Si,{live:i}),s("main",{ref:l,tabIndex:-1,children:_d(t,i)})]})]})},
wd=()=>{let[e,t]=qe(0);return s(vd,{onToken:()=>t(e+1)},e)};Br(s(wd,{}),document.body);})();
`
