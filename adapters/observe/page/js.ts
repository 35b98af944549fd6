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
"use strict";(()=>{var ae,Fr,ec,un,ts,tl,Hr,Qo,$r,os,ns,tc,Ro=Symbol.for("pv"),nl={},ol=[],nc=/^m(i|n|o|s|text|space)$/,Vr=Array.isArray,Ir=ol.
slice,xn=Object.assign;function kn(e){e&&e.parentNode&&e.remove()}function Zo(e,t,n,o,l){var r={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Ro,__v:l||
++Fr,__i:-1,__u:0};return!l&&ae.vnode&&ae.vnode(r),r}function $(e){return e.children}function Xo(e,t){this.props=e,this.context=t,this.__g=0}function Rn(e,t){if(t!=null){for(var n;t<
e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;if(typeof e.type!="function"||e.props.__P)return null}return e.__&&
Rn(e.__,e.__i+1)}function Nr(e){(8&e.__g||(e.__g|=8,un.push(e),tl++))&&ts==ae.debounceRendering||((ts=ae.debounceRendering)||
queueMicrotask)(Wr)}function Wr(){try{for(var e,t,n,o,l,r,a,c=1;un.length;)if(ae.__k&&ae.__k(),un.length>c&&un.sort(Hr),
e=un.shift(),c=un.length,e&&8&e.__g&&(l=e.__P)&&(o=(t=e.__v).__e,r=[],a=[],(n=xn({constructor:Ro},t)).__v=t.__v+1,ae.vnode&&
ae.vnode(n),ls(l,n,t,e.__n,l.namespaceURI,32&t.__u?[o]:null,r,o||Rn(t),32&t.__u,a),n.__v=t.__v,n.__.__k[n.__i]=n,Br(r,n,
a),t.__=t.__e=null,n.__e!=o))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(d){return d&&(n.__e=d.__e)})}finally{
(tl=un.length)&&(ts||queueMicrotask)(Wr)}}function zr(e,t,n,o,l,r,a,c,d,m,h){var v,_,g,b,T,M,A,S=o.__k||ol;for(Vr(t)||(t=
[t]),d=oc(n,t,S,d,M=t.length),v=0;v<M;v++)(g=n.__k[v])!=null&&(_=~g.__i&&S[g.__i]||nl,g.__i=v,A=ls(e,g,_,l,r,a,c,d,m,h),
b=g.__e,(_.ref!=g.ref||8&_.__u)&&(_.ref&&ss(_.ref,null,g,_),g.ref&&h.push(g.ref,g.__c||b,g)),T=T||b,!(4&g.__u)||g.__v&&d&&
d==_.__e&&typeof g.type=="function"?typeof g.type=="function"&&A!==void 0?d=A:b&&(d=b.nextSibling):d=Ur(g,d,e,!_.__v),_.
__&&(_.__=_.__e=null),g.__u&=-21);return n.__e=T,d}function oc(e,t,n,o,l){var r,a,c,d,m,h,v,_,g,b=n.length,T=b,M=0,A=0,S=e.
__k=Array(l);for(r=0;r<l;r++)(a=t[r])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===
String?a=S[r]=Zo(null,a):Vr(a)?a=S[r]=Zo($,{children:a}):a.constructor===Ro&&a.__b?a=S[r]=Zo(a.type,a.props,a.key,a.ref,
a.__v):S[r]=a,d=r+M,a.__=e,a.__b=e.__b+1,c=null,~(m=a.__i=lc(a,n,d,T))&&(T--,(c=n[m])&&(c.__u|=2)),c&&c.__v?(a.__u|=16,m==
d-1?M--:m==d+1?M++:m!=d&&(m>d?M--:M++,A=1)):(~m||(l>b?M--:l<b&&M++),typeof a.type!="function"&&(a.__u|=4))):S[r]=null;if(A){
for(h=[],v=[],r=0;r<l;r++)if((a=S[r])&&16&a.__u){for(M=0,_=h.length;M<_;)h[g=M+_>>1]<a.__i?M=g+1:_=g;h[M]=a.__i,v[r]=M+1}
for(M=h.length;r--;)v[r]&&(v[r]==M?M--:S[r].__u|=4)}if(T)for(r=0;r<b;r++)!(c=n[r])||2&c.__u||(c.__e==o&&(o=Rn(c)),rs(c,c));
return o}function Ur(e,t,n,o){var l,r,a,c,d;if(typeof e.type=="function"){if(e.props.__P)return t;if(l=e.__k)for(r=0;r<l.
length;r++)(a=l[r])&&(a.__=e,t=Ur(a,t,n,!1));return t}for(t&&!t.parentNode&&(t=Rn(e))&&!t.parentNode&&(t=null),c=e.__e,d=
t;d&&d.nodeType==8;)d=d.nextSibling;for(c!=d&&(!o&&n.moveBefore&&c.parentNode?n.moveBefore(c,t):n.insertBefore(c,t||null)),
t=c;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function lc(e,t,n,o){var l,r=e.key,a=e.type,c=t[n],d=c&&!(2&c.__u);if(c===null&&r==null||d&&r==c.key&&a==c.type)return n;
if(o>(d?1:0)){for(l=n-1;l>=0;l--)if((c=t[l])&&!(2&c.__u)&&r==c.key&&a==c.type)return l;for(l=n+1;l<t.length;l++)if((c=t[l])&&
!(2&c.__u)&&r==c.key&&a==c.type)return l}return-1}function Dr(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}
function Jo(e,t,n,o,l){var r,a;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&(e.style.
cssText=o=""),o)for(t in o)n&&t in n||Dr(e.style,t);if(n)for(t in n)o&&n[t]===o[t]||Dr(e.style,t,n[t])}else if(t[0]=="o"&&
t[1]=="n")typeof n!="function"&&(n=null),(e.__e||(e.__e={}))[t]=n,n&&typeof o=="function"||(a=ns[t]||(ns[t]=sc(t)),(e.__a||
(e.__a={}))[t]=os,r=t!=(t=t.replace($r,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,a,r):e.removeEventListener(
t,a,r));else{if(l=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="p\\
opover"&&t in e)try{return void(e[t]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(
t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function sc(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Qo]==null)
t[Qo]=os++;else if(t[Qo]<this.__a[e])return;return n(ae.event?ae.event(t):t)}}}function ls(e,t,n,o,l,r,a,c,d,m){var h,v,
_,g,b,T,M,A,S,L,x,Y,F,Q,G,X,U,P,B=t.type;if(t.constructor!==Ro)return null;128&n.__u&&(d=32&n.__u,h=n.__c.__z)&&(t.__u|=
d,v=r=[],h.nodeType==8?c=el(h,r):r.push(h),c=r[0]||c),(h=ae.__b)&&h(t);e:if(typeof B=="function"){_=a.length;try{if(A=t.
props,S=(h=B.prototype)&&h.render,L=(h=B.contextType)&&o[h.__c],x=h?L?L.props.value:h.__:o,(g=n.__c)?(t.__c=g,2&g.__g&&(g.
__g|=1)):(S?t.__c=g=new B(A,x):(t.__c=g=new Xo(A,x),g.constructor=B,g.render=ic),L&&L.sub(g),g.state||(g.state={}),g.__n=
o,g.__g|=8,g.__h=[],g.__k=[]),S&&(g.__s||(g.__s=g.state),B.getDerivedStateFromProps&&(g.__s==g.state&&(g.__s=xn({},g.__s)),
xn(g.__s,B.getDerivedStateFromProps(A,g.__s)))),b=g.props,T=g.state,g.__v=t,n.__c){if(A!==b&&S&&!B.getDerivedStateFromProps&&
g.componentWillReceiveProps&&g.componentWillReceiveProps(A,x),t.__v==n.__v&&!(8&g.__g)||!(4&g.__g)&&g.shouldComponentUpdate&&
g.shouldComponentUpdate(A,g.__s,x)===!1){t.__v!=n.__v&&(g.props=A,g.state=g.__s,g.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.
some(function(O){O&&(O.__=t)}),ol.push.apply(g.__h,g.__k),g.__k=[],g.__h.length&&a.push(g),c=Rn(n);break e}g.componentWillUpdate&&
g.componentWillUpdate(A,g.__s,x),S&&g.componentDidUpdate&&g.__h.push(function(){g.componentDidUpdate(b,T,M)})}else S&&!B.
getDerivedStateFromProps&&g.componentWillMount&&g.componentWillMount(),S&&g.componentDidMount&&g.__h.push(g.componentDidMount);
g.context=x,g.props=A,g.__P=e,g.__g&=-5,Y=ae.__r,F=S?1:25;do g.__g&=-9,Y&&Y(t),h=g.render(g.props,g.state=g.__s,g.context);while(8&
g.__g&&--F);S&&(ol.push.apply(g.__h,g.__k),g.__k=[]),g.state=g.__s,g.getChildContext&&(o=xn({},o,g.getChildContext())),S&&
n.__c&&g.getSnapshotBeforeUpdate&&(M=g.getSnapshotBeforeUpdate(b,T)),Q=h&&h.type===$&&h.key==null?h.props.children:h,A.__P&&
(h=c,l=(e=A.__P).namespaceURI,d=r=null,n.props&&n.props.__P!=e&&(n.__k.some(function(O){O&&rs(O,O)}),n.__k=null),c=n.__k&&
Rn(n,0)),c=zr(e,Q,t,n,o,l,r,a,c,d,m),A.__P&&(t.__e=null,c=h),t.__u&=-161,v&&v.some(kn),g.__h.length&&a.push(g),1&g.__g&&
(g.__g&=-4)}catch(O){if(a.length=_,t.__v=null,d||r)if(O&&O.then){if(t.__u|=128|d,r){for(~(U=r.indexOf(c||void 0))||(U=r.
length);(P=r[U-1])&&P.nodeType==8;)U--;for(;U<r.length;U++)if(P=r[U])if(r[U]=null,G){if(P==X)break}else{if(P.nodeType!=8)
break;P.data.startsWith("$s")&&(X=el(G=P))}}if(!G){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;G=c}(h=el(G=t.__c.
__z||(t.__c.__z=G)))?(t.__e=G,c=h):t.__e=c,c=c&&c.nextSibling}else r&&r.some(kn);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),
t.__k.some(function(j){j&&(j.__=t)}),O&&O.then||Gr(t),(h=n.__c)&&h.__v!=t&&((t.__c=h).__v=t),ae.__e(O,t,n)}}else c=t.__e=
rc(n.__e,t,n,o,l,r,a,d,m,e);return(h=ae.diffed)&&h(t),c}function el(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=
e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(
e)}}function Gr(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Gr))}function Br(e,t,n){for(var o=0;o<n.length;)ss(n[o++],
n[o++],n[o++]);ae.__c&&ae.__c(t,e),e.some(function(l){try{e=l.__h,l.__h=[],e.some(function(r){r.call(l)})}catch(r){ae.__e(
r,l.__v)}})}function rc(e,t,n,o,l,r,a,c,d,m){var h,v,_,g,b,T,M,A,S=n.props||nl,L=t.props,x=t.type;if(x=="svg"?l="http://\\
www.w3.org/2000/svg":x=="math"?l="http://www.w3.org/1998/Math/MathML":l||(l="http://www.w3.org/1999/xhtml"),r){for(h=0;h<
r.length;h++)if((b=r[h])&&(x?b.localName==x:b.nodeType==3)){e=b,r[h]=null;break}}if(!e){if(A=m.ownerDocument||document,!x)
return A.createTextNode(L);e=A.createElementNS(l,x,L.is?L:m),c&&(ae.__m&&ae.__m(t,r),c=!1),r=null}if(x){if(m=x=="templat\\
e"&&e.content||e,r=x=="textarea"&&L.defaultValue!=null?null:r&&Ir.call(m.childNodes),!c&&r)for(S={},h=0;h<e.attributes.length;h++)
S[(b=e.attributes[h]).name]=b.value;for(h in S)b=S[h],h=="dangerouslySetInnerHTML"?_=b:h=="children"||h in L||h=="value"&&
"defaultValue"in L||h=="checked"&&"defaultChecked"in L||Jo(e,h,null,b,l);for(h in L)b=L[h],h=="children"?g=b:h=="dangero\\
uslySetInnerHTML"?v=b:h=="value"?T=b:h=="checked"?M=b:c&&typeof b!="function"||S[h]===b||Jo(e,h,b,S[h],l);v?(c||_&&(v.__html==
_.__html||v.__html==e.innerHTML)||(e.innerHTML=v.__html),t.__k=[]):(_&&(e.textContent=""),(x=="foreignObject"||l=="http:\\
//www.w3.org/1998/Math/MathML"&&nc.test(x))&&(l="http://www.w3.org/1999/xhtml"),zr(m,g,t,n,o,l,r,a,r?r[0]:n.__k&&Rn(n,0),
c,d),r&&r.some(kn)),c&&x!="textarea"||(h="value",x=="progress"&&T==null?e.removeAttribute(h):T==null||T===e[h]&&(x!="pro\\
gress"||T)||Jo(e,h,T,S[h],l),h="checked",M!=null&&M!=e[h]&&Jo(e,h,M,S[h],l))}else S===L||c&&e.data==L||(e.data=L);return e}
function ss(e,t,n,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="fun\\
ction"?t():e(null)):e.current=t}catch(l){ae.__e(l,n)}}function rs(e,t,n){var o,l,r,a;if(ae.unmount&&ae.unmount(e),!(o=e.
ref)||o.current&&o.current!=e.__e||ss(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(c){
ae.__e(c,t)}o.__P=o.__n=null}if(o=e.__k)for(a=0;a<o.length;a++)o[a]&&rs(o[a],t,typeof e.type!="function"||n&&!e.props.__P);
n||((o=e.__c)&&(o=o.__z)&&(l=el(o,r=[]))&&(o==e.__e&&r.some(kn),kn(l),kn(o)),kn(e.__e)),e.__e=e.__c=e.__=null}function ic(e,t,n){
return this.constructor(e,n)}function qr(e,t){var n,o,l,r;ae.__&&ae.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(n=e&&
32&e.__u)?null:t.__k,t.__k=Zo($,{children:[e]}),l=[],r=[],ls(t,t.__k,o||nl,nl,t.namespaceURI,o?null:t.firstChild?Ir.call(
t.childNodes):null,l,o?o.__e:t.firstChild,n,r),Br(l,t.__k,r),t.__k.props.children=null}ae={__e:function(e,t,n,o){for(var l,r,a;t=t.__;)if((l=t.__c)&&(t=l.__v)&&!(1&l.__g)){l.__g|=4;try{if((a=(r=l.constructor)&&
r.getDerivedStateFromError)&&l.setState(r.getDerivedStateFromError(e)),l.componentDidCatch&&(l.componentDidCatch(e,o||{}),
a=1),a&&8&l.__g)return void(l.__g|=2)}catch(c){e=c}}throw tl=0,e}},Fr=0,ec=function(e){return e!=null&&e.constructor===Ro},
Xo.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=xn({},this.state)),typeof e=="function"&&
(e=e(xn({},n),this.props)),e&&(xn(n,e),this.__v&&(t&&this.__k.push(t),Nr(this)))},Xo.prototype.forceUpdate=function(e){this.
__v&&(this.__g|=4,e&&this.__h.push(e),Nr(this))},Xo.prototype.render=$,un=[],tl=0,Hr=function(e,t){return e.__v.__b-t.__v.
__b},Qo=Symbol(),$r=/(PointerCapture)$|Capture$/i,os=0,ns={},tc=0;var ei,pt,jr,is=Object.is,ll=0,ti=[],sl=[],Ke=ae,Kr=Ke.__r,Yr=Ke.diffed,Jr=Ke.__c,Qr=Ke.unmount;function rl(e){var t=ei++;
Ke.__h&&Ke.__h(pt,t,ll||e),ll=0;var n=pt.__H||(pt.__H={__:[],__h:[]});return n.__[t]||(n.__[t]={})}function De(e){return ll=
1,ac(si,e)}function ac(e,t,n){var o,l=rl(2);return l.t=e,l.__c||(l.__=[n?n(t):si(void 0,t),function(r){var a=(l.__N||l.__)[0],
c=l.t(a,r);is(a,c)||(l.__N=[c,l.__[1]],l.__c.setState({}))}],l.__c=pt,pt.__f||(pt.__f=!0,pt.shouldComponentUpdate=(o=pt.
shouldComponentUpdate,function(r,a,c){var d=this.__H;if(!d)return!0;var m=!1,h=this.props!=r;if(d.__.some(function(_){_.
__N&&(m=!0,is(_.__[0],_.__N[0])||(h=!0))}),o){var v=o.call(this,r,a,c);return m?v||h:v}return!m||h}))),l.__}function mt(e,t){
var n=rl(3);!Ke.__s&&li(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,pt.__H.__h.push(n))}function xt(e){return ll=5,En(function(){return{current:e}},[])}function En(e,t){var n=rl(7);return li(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function ni(){for(var e=rl(11),t=pt.__v;!e.__;){var n=t.__c||t,o=n.__m||!t.__&&(n.__m=["P0",0]);o&&(e.__=o[0]+"-"+o[1]++),
t=t.__}return e.__}function oi(e){for(var t,n=[],o=function(){try{Eo(t)}catch(l){e?Ke.__e(l,{__:(t=t.__P)&&t.__v}):(t.__c=
function(){throw l},n.push(t))}};t=sl.shift();)o();sl=n}function uc(){var e;do for(oi(1);e=ti.shift();){var t=e.__H;if(e.
__P&&t)try{t.__h.some(Eo),t.__h.some(as),t.__h=[]}catch(n){t.__h=[],Ke.__e(n,e.__v)}}while(sl.length)}Ke.__k=oi,Ke.__r=function(e){
Kr&&Kr(e);var t=e.__c,n=t.__H;n&&(pt==t?t.__h=[]:(n.__h.some(Eo),n.__h.some(as)),n.__h=[],n.__.some(function(o){o.__N&&(o.
__=o.__N),o.u=o.__N=void 0})),pt=t,ei=0},Ke.diffed=function(e){Yr&&Yr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&Xr(ti.
push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),pt=null},Ke.__c=function(e,t){t.some(function(n){try{n.__h.some(Eo),
n.__h=n.__h.filter(function(o){return!o.__||as(o)})}catch(o){n.__h=[function(){throw o}]}}),Jr&&Jr(e,t)},Ke.unmount=function(e){
Qr&&Qr(e);var t,n,o=e.__c;o&&o.__H&&(o.__H.__.some(function(l){try{if(l.__P&&l.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||
!n.__c.__P);)n=n.__;n=n&&n.__c}l.__P=n,Xr(sl.push(l))}else Eo(l)}catch(r){t=r}}),o.__H=void 0,t&&Ke.__e(t,o.__v))};var Zr=typeof requestAnimationFrame==
"function";function cc(e){var t=function(){clearTimeout(n),Zr&&cancelAnimationFrame(o),setTimeout(e)},n=setTimeout(t,35),
o=Zr&&requestAnimationFrame(t)}function Xr(e){e!=1&&jr==Ke.requestAnimationFrame||((jr=Ke.requestAnimationFrame)||cc)(uc)}
function Eo(e){var t=e.__c;typeof t=="function"&&(e.__c=void 0,t())}function as(e){e.__c=e.__()}function li(e,t){return!e||
e.length!=t.length||t.some(function(n,o){return!is(n,e[o])})}function si(e,t){return typeof t=="function"?t(e):t}var us=new Intl.NumberFormat("en",{maximumFractionDigits:0}),cs=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
fc=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),dc=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),pc=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),mc=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),hc="–",fs=e=>t=>t==null?hc:e(t),Ae=fs(e=>Math.abs(e)<10?
cs.format(e):us.format(e)),Be=fs(e=>e<1e3?\`\${Ae(e)} ms\`:e<6e4?\`\${cs.format(e/1e3)} s\`:\`\${us.format(e/6e4)} min\`),Tn=e=>{
if(e<6e4)return Be(Math.max(0,e));let t=r=>Math.floor(e/r),[n,o,l]=[t(1e3),t(6e4),t(36e5)];return l===0?\`\${o} min \${n%60}\\
 s\`:l<24?\`\${l} h \${o%60} min\`:\`\${t(864e5)} d \${l%24} h\`},Xn=fs(e=>e<2**30?\`\${Ae(e/2**20)} MiB\`:\`\${cs.format(e/2**30)} Gi\\
B\`),Rt=e=>fc.format(e),ri=e=>dc.format(e),il=e=>pc.format(e),al=e=>mc.format(e),me=(e,t,n=\`\${t}s\`)=>\`\${us.format(e)} \${e===
1?t:n}\`;var ii="sworm token",ds=sessionStorage.getItem(ii)??"",ai=e=>{ds=e,sessionStorage.setItem(ii,e)},To=class extends Error{},
ps="The node does not respond",ul=e=>e instanceof TypeError||e instanceof DOMException?ps:e.message,Qt=async(e,{body:t,signal:n}={})=>{
let o=ds===""?{}:{authorization:\`Bearer \${ds}\`};t!==void 0&&(o["content-type"]="application/json");let l=t===void 0?{}:{
method:"POST",body:JSON.stringify(t)},r=await fetch(e,{headers:o,...l,...n===void 0?{}:{signal:n}});if(r.ok)return r;let{
error:a}=await r.json().catch(()=>({})),c=a??\`The node responded with status \${r.status}\`;throw r.status===401?new To(c):
new Error(c)},Mo=(e,t)=>{let n=Object.entries(t).filter(([,l])=>l!==void 0&&l!==""),o=new URLSearchParams(n.map(([l,r])=>[
l,String(r)])).toString();return o===""?e:\`\${e}?\${o}\`};var _c=e=>{try{return decodeURIComponent(e)}catch{return e}},gc=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(_c),query:Object.fromEntries(new URLSearchParams(n))}},J=(e,t={})=>Mo(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),cl=e=>J(["node",e]),eo=(e,t)=>J(["process",e,t]),Et=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},ye=()=>{let[e,t]=De(location.hash);return mt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),gc(
e)};var yc=Symbol.for("pv"),vc=0;function s(e,t,n,o,l,r){t||(t={});var a,c,d=t;if("ref"in d&&typeof e!="function")for(c in d={},t)c=="ref"?a=t[c]:d[c]=t[c];
var m={type:e,props:d,key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:yc,__v:--vc,__i:-1,__u:0};return(l||
r)&&(m.__source=l,m.__self=r),ae.vnode&&ae.vnode(m),m}var it=({node:e})=>s("a",{href:cl(e),children:e}),Nt=({class:e,name:t,sworm:n})=>s("a",{class:e,href:eo(n,t),children:t}),
Dt=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),Qe=({ms:e})=>{let t=il(e)===il(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:al(e),children:t?Rt(e):\`\${il(e)}, \${Rt(e)}\`})},hs=({error:e,receivedMs:t})=>s(
$,{children:[e,t===void 0?null:s($,{children:[". The data shown are old: they are from ",s(Qe,{ms:t})]})]}),ms=5,cn=({nodes:e,
what:t})=>e.length===0?null:s("p",{class:"partial",children:[s(Dt,{level:"warning",children:"partial"})," These ",t," ma\\
y lack those of"," ",e.slice(0,ms).join(", "),e.length>ms?\` and \${me(e.length-ms,"more node")}\`:"",", which stopped or s\\
ent no data."]}),Fe=({children:e,live:t,live:{data:n,error:o}})=>s($,{children:[o===void 0?null:s("p",{class:"error",role:"\\
alert",children:s(hs,{...t})}),n===void 0?o===void 0?s("p",{class:"empty",children:"Loading…"}):null:e(n)]});var wc=2e3,bc=5e3,Sc=6e4,kc=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(
t.signal))};return document.addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychan\\
ge",n),t?.abort()}},xc=async(e,t,n,{onData:o,onOverdue:l})=>{let r=new AbortController,a=[setTimeout(l,bc),setTimeout(()=>r.
abort(),Sc)],c=()=>a.forEach(clearTimeout);try{await n(await Qt(e,{signal:AbortSignal.any([t,r.signal])}),d=>{c(),o(d)})}finally{
c()}},ui=(e,t,n,o)=>{let[{dataUrl:l,...r},a]=De({});return mt(()=>kc(async c=>{let d=h=>{c.aborted||a({data:h,dataUrl:e,
receivedMs:Date.now()})},m=(h,v=!1)=>{c.aborted||a(_=>({..._,error:h,needsToken:v}))};for(;!c.aborted;)await xc(e,c,o,{onData:d,
onOverdue:()=>m(ps)}).catch(h=>m(ul(h),h instanceof To)),await new Promise(h=>setTimeout(h,t))}),[e,t,n]),{...r,isStale:l!==
e}},ve=(e,t,n,o=0)=>ui(Mo(e,t),n,o,async(l,r)=>r(await l.json())),Rc=/^event: (\\w+)\\ndata: (.*)$/ms,ci=e=>ui(Mo("view",e),
wc,0,async({body:t},n)=>{let o=t.pipeThrough(new TextDecoderStream).getReader(),l="";for(let r=await o.read();!r.done;r=
await o.read()){let a=(l+r.value).split(\`

\`);l=a.pop();for(let c of a){let[,d,m]=Rc.exec(c)??[];if(d==="value"&&n(JSON.parse(m)),d==="end")throw new Error(JSON.parse(
m))}}});var Ec=2e3,Tc=100,fi={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Gone","StateUnreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost",
"NodeDied","Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","N\\
odeUncordoned","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"\\
Starts and stops",kinds:["Started","Stopped","Passivated","Restored","StateGone","Followed"]}},Mc={warning:"warning",error:"\\
critical"},Pc=({atMs:e,count:t,level:n,names:o,node:l,sworm:r,text:a,untilMs:c})=>{let d=r===void 0,[m]=o,h=d?cl(l):o.length===
1?eo(r,m):void 0;return s("li",{children:[s(Qe,{ms:c}),s("div",{children:[n==="info"?null:s(Dt,{level:Mc[n],children:n}),
" ",h===void 0?a:s("a",{href:h,children:a})," ",d?null:s("small",{children:["on ",s(it,{node:l})]}),t>1&&Rt(e)!==Rt(c)?s(
"small",{children:[", since ",Rt(e)]}):null,d||o.length<2?null:s("div",{class:"names",children:[o.map(v=>s(Nt,{name:v,sworm:r},
v)),t>o.length?s("small",{children:["and ",me(t-o.length,"other")]}):null]})]})]})},Ac=({atMs:e,kind:t,node:n,sworm:o="",
text:l})=>[e,n,t,o,l].join(" "),di=()=>{let{query:{before:e,group:t=""}}=ye(),n=fi[t]?.kinds.join()??"",o=ve("happened",
{kinds:n,before:e,limit:Tc},Ec);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"\\
events",children:"Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(fi).map(([l,
{label:r}])=>s("a",{href:J(["events"],{group:l}),"aria-current":l===t?"true":void 0,children:r},l))})]}),s(Fe,{live:o,children:({
events:l,next:r,partial:a})=>s($,{children:[t==="nodes"?null:s(cn,{nodes:a,what:"events"}),l.length===0?s("p",{class:"em\\
pty",children:"Nothing happened"}):null,s("ol",{class:"list timeline",children:l.map(c=>s(Pc,{...c},Ac(c)))}),s("p",{class:"\\
pages",children:[e===void 0?null:s("a",{href:J(["events"],{group:t}),children:"Latest events"}),r===void 0?null:s("a",{href:J(
["events"],{group:t,before:r}),children:"Earlier events"})]})]})})]})};var qt=e=>{let t=xt(null),n=xt(e),[o,l]=De(!1);o||(n.current=e);let{act:r,disabled:a=!1,isDangerous:c=!1,label:d,question:m}=n.
current,[h,v]=De(),[_,g]=De(!1),b=async()=>{g(!0);try{await r()}catch(M){v(ul(M))}g(!1)};return s($,{children:[s("button",
{type:"button",disabled:a||_,onClick:()=>{v(void 0),l(!0),t.current.showModal()},children:_?\`\${d}…\`:d}),s("dialog",{ref:t,
onClose:()=>l(!1),children:s("form",{method:"dialog",children:[s("p",{children:m}),s("button",{type:"submit",children:"C\\
ancel"})," ",s("button",{type:"submit",class:c?"danger":"primary",onClick:b,children:d})]})}),h===void 0?null:s("p",{class:"\\
error",role:"alert",children:h})]})};var fl=200,Lc=80,Cc=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,dl=e=>{let t=JSON.stringify(e,Cc,
2)??"",n=t.replace(/\\n */g," ");return n.length<=Lc?n:t},pi=(e,t,n)=>\`\${Ae(Math.min(e+1,n))}–\${Ae(Math.min(e+t,n))} of\\
 \${Ae(n)}\`,pl=({text:e})=>{let t=En(()=>e.split(\`
\`),[e]),[n,o]=De(0),l=n<t.length?n:0,r=l+fl;return s($,{children:[s("pre",{class:"code",children:t.slice(l,r).join(\`
\`)},l),t.length<=fl?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:l===0,onClick:()=>o(l-fl),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",pi(l,fl,t.length)]}),s("button",{type:"button",disabled:r>=t.length,
onClick:()=>o(r),children:"Next"})]})]})},ml=({count:e,size:t})=>{let{path:n,query:o}=ye(),l=Number(o.from??0),r=a=>J(n,
{...o,from:a>0?a:void 0});return l===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:l===0?null:s("a",{href:r(
l-t),children:"Previous page"})}),s("span",{class:"hint",children:pi(l,t,e)}),s("span",{children:l+t>=e?null:s("a",{href:r(
l+t),children:"Next page"})})]})};var Oc=e=>{try{return dl(JSON.parse(e))}catch{return e}},gs=({id:e,isCut:t,text:n})=>{let{path:o,query:l}=ye();return n===
void 0?s("p",{class:"hint",children:"Hidden: it was stored without the paths of its secrets"}):s($,{children:[s(pl,{text:t?
\`\${n}…\`:Oc(n)}),t?s("a",{href:J(o,{...l,whole:e}),children:"Show all"}):null]})},Nc=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],ys=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let o=Nc.find(([l])=>l.test(n));return o===void 0?{name:n,
kind:e?"compensation":t}:{name:o[0].exec(n)[1],kind:o[1]}},Dc=({step:e})=>{let{kind:t,name:n}=ys(e),o=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:J(["execution",n,o]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${o.slice(0,8)}\`:null,e.attempts===1?null:\`, \${me(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s($,{children:[", until ",s(Qe,{ms:e.untilMs})]})]})]})},_s=({endMs:e,outcome:t,startMs:n},o)=>Math.max(n,e??
(t==="abandoned"?n:o)),Fc=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:o})=>{let{error:l,isEstimated:r,lastAttempts:a,outcome:c,
result:d,startMs:m}=o,h=_=>\`\${100*_/t}%\`,v=s($,{children:[s(Dc,{step:o}),s("span",{class:\`outcome \${c}\`,children:c}),s("\\
span",{class:"track",children:a.map((_,g)=>{let b=_s(_,n)-_.startMs;return s("i",{class:_.outcome,style:{left:h(_.startMs-
e),width:h(b)},title:\`\${al(_.startMs)}: \${_.outcome}, \${Tn(b)}\`},g)})}),s("span",{class:"took number",title:r?"Counted f\\
rom the step before it":void 0,children:c==="abandoned"?null:\`\${r?"≈ ":""}\${Tn(_s(o,n)-m)}\`})]});return d===void 0&&l===
void 0?s("div",{class:"step",children:v}):s("details",{open:l!==void 0,children:[s("summary",{class:"step",children:v}),
s("dl",{class:"facts",children:Object.entries({"Last error":l,Result:d}).map(([_,g])=>g&&s("div",{class:g===l?"failure":
void 0,children:[s("dt",{children:_}),s("dd",{children:s(gs,{...g})})]},_))})]})},mi=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,o=Math.max(1,...t.map(l=>_s(l,e)-n));return s($,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(Qe,{ms:n}),s("span",{children:["+",Tn(o/2)]}),s("sp\\
an",{children:["+",Tn(o)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(l=>s("li",{children:s(Fc,{step:l,
axis:{fromMs:n,lengthMs:o,nowMs:e}})},l.index))})]})};var _i=e=>e>=48&&e<=57,hi=(e,t)=>{let n=t;for(;n<e.length&&_i(e.charCodeAt(n));)n++;return n},to=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let o=n;for(;o>0&&_i(e.charCodeAt(o-1));)o--;let[l,r]=[hi(e,
o),hi(t,o)];if(l>o&&r>o&&l!==r)return l-r;let[a,c]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-c};var Hc=(e,t)=>typeof e=="string"&&typeof t=="string"?to(e,t):Number(e??-1)-Number(t??-1),$c=(e,t,n)=>{let o=t.find(({id:r})=>r===
n.replace(/^-/,""));if(o===void 0)return e;let l=n.startsWith("-")?-1:1;return e.toSorted((r,a)=>l*Hc(o.value(r),o.value(
a)))},no=({caption:e,columns:t,empty:n,keyOf:o,rows:l,sort:r=""})=>{let{path:a,query:c}=ye(),d=c.sort??r,m=({id:_,isText:g})=>{
let[b,T]=g?[_,\`-\${_}\`]:[\`-\${_}\`,_];Et(J(a,{...c,sort:d===b?T:b}),!0)},h=_=>d===_?"ascending":d===\`-\${_}\`?"descending":"n\\
one",v=({isMinor:_,isText:g})=>\`\${g?"":"number"} \${_?"minor":""}\`.trim();return l.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(_=>s("th",{scope:"\\
col",class:v(_),"aria-sort":h(_.id),children:s("button",{type:"button",onClick:()=>m(_),children:_.label})},_.id))})}),s(
"tbody",{children:$c(l,t,d).map(_=>s("tr",{children:t.map(g=>s("td",{class:v(g),children:g.render(_)},g.id))},o(_)))})]})};var vs=5e3,yi={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},ws=({status:e})=>s("span",{class:\`status \${yi[e]}\`,children:e}),gi=(e,t,n)=>({id:e,label:t,value:o=>n(
o)??null,render:o=>n(o)===void 0?null:s(Qe,{ms:n(o)})}),Vc=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,render:({
id:t,key:n,reason:o})=>s($,{children:[s("a",{href:J(["execution",e,t]),children:n||t}),o===void 0?null:s("div",{class:"e\\
rror sentence",children:o})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,render:t=>s(ws,{...t})},{...gi("\\
started","Started",t=>t.startedMs),isMinor:!0},{...gi("since","Since",t=>t.sinceMs),isMinor:!0}],vi=({executions:e,next:t,
workflow:n})=>s(no,{caption:\`Executions of \${n}\`,columns:Vc(n),rows:e,keyOf:({id:o})=>o,empty:t===void 0?"No such execut\\
ion":"None among these"}),Ic=({workflow:e})=>{let{path:t,query:{after:n,status:o}}=ye();return s(Fe,{live:ve("executions",
{workflow:e,status:o,after:n},vs),children:l=>s($,{children:[s(vi,{workflow:e,...l}),s("p",{class:"pages",children:[s("a",
{href:J(t,{status:o}),children:"Newest first"}),l.next===void 0?null:s("a",{href:J(t,{status:o,after:l.next}),children:"\\
Next page"})]})]})})},wi=(e,t)=>t===void 0?Object.values(e).reduce((n,o)=>n+o):e[t],Wc=({counts:e})=>{let{path:t,query:n}=ye();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(yi)].map(([o,l])=>{let r=wi(
e,o);return s("a",{href:J(t,{status:o}),"aria-current":o===n.status?"true":void 0,children:[s("b",{class:r===0?"none":l,
children:Ae(r)})," ",o??"All"]},o)})})},zc=({workflow:e})=>{let{path:t,query:{after:n,from:o,order:l,status:r}}=ye();return s(
Fe,{live:ve("newest",{workflow:e,status:r,from:o},vs),children:({counts:a,error:c,executions:d,isComplete:m,listed:h,pageSize:v})=>s(
$,{children:[s(Wc,{counts:a}),c===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",c]}),
m?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),l==="id"||n!==void 0?s(Ic,{workflow:e}):
s($,{children:[s(vi,{workflow:e,executions:d}),s(ml,{count:h,size:v}),h>=wi(a,r)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:J(t,{status:r,order:"id"}),children:"List all by id"})]})]})]})})},Uc=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),Et(J(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),bi=({chosen:e})=>{let t=ve("workflows",{},vs),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(o=>s("a",{href:J(["workflows",o]),"aria-current":o===n?"true":void 0,children:o},o))}),n===void 0?
null:s(Uc,{workflow:n})]}),s(Fe,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(zc,{workflow:n},n)})]})};var Gc=3e3,Si=({status:e})=>["Running","Suspended","Stuck"].includes(e),Bc=({timeline:e})=>{let{count:t,current:n,nowMs:o,
pageSize:l,sinceMs:r=o,startedMs:a,status:c}=e,{path:d}=ye();return s("dl",{class:"summary",children:[s("div",{children:[
s("dt",{children:"Status"}),s("dd",{children:s(ws,{status:c})})]}),a===void 0?null:s($,{children:[s("div",{children:[s("\\
dt",{children:"Started"}),s("dd",{children:s(Qe,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:Tn(
(Si(e)?o:r)-a)})]})]}),n.map(m=>{let{kind:h,name:v}=ys(m),_=J(d,{from:m.index-m.index%l});return s("div",{children:[s("d\\
t",{class:"sentence",children:[m.outcome==="waiting"?"waits for":m.outcome," ",h]}),s("dd",{children:t>l?s("a",{href:_,children:v}):
v})]},m.index)})]})},qc=({timeline:{error:e,payload:t,result:n,showsValues:o}})=>o?s("div",{class:"columns",children:Object.
entries({Payload:t,Result:n,Error:e}).map(([l,r])=>r&&s("div",{class:r===e?"failure":void 0,children:[s("h3",{children:l}),
s(gs,{...r})]},l))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe.layer the options \\
states: true and token"}),ki=({id:e,workflow:t})=>{let{from:n,whole:o}=ye().query,[l,r]=De(0),a=ve("timeline",{workflow:t,
id:e,from:n,whole:o},Gc,l),c=a.data?.key||e,d=m=>async()=>{await Qt(m,{body:{workflow:t,id:e}}),r(h=>h+1)};return s("sec\\
tion",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:J(["workflows",t]),children:t}),"\\
 / ",c]}),a.data?.id===c?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!Si(a.data)?null:s("div",{class:"\\
actions",children:[s(qt,{label:"Resume",question:\`Resume \${c}? A step at which it is stuck runs again.\`,act:d("resume"),
disabled:a.data.status==="Running"}),s(qt,{label:"Interrupt",question:\`Interrupt \${c} and its children for good? Its com\\
pensations will run.\`,act:d("interrupt"),isDangerous:!0})]})]}),s(Fe,{live:a,children:m=>s($,{children:[s(Bc,{timeline:m}),
m.reason?s("p",{class:"reason sentence",children:m.reason}):null,s("h3",{children:["Timeline ",s("small",{children:me(m.
count,"step")})]}),s(mi,{steps:m.steps,nowMs:m.nowMs}),s(ml,{count:m.count,size:m.pageSize}),s(qc,{timeline:m})]})})]})};var oo=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([o,l])=>[o,t(l)]))};var hl=e=>{let t=e[0]?.length??0,n=e.map(o=>o.findIndex(l=>l!==null)).filter(o=>o>=0);return Math.max(0,Math.min(...n,t-
12))};var jc=6e4,Kc=3,Yc=50,Jc=250,bs=e=>{let t=e.filter(n=>n!==null).sort((n,o)=>n-o);return t[t.length>>1]??null},Qc=e=>{let t=e.
filter(n=>n!==null);return t.length===0?null:t.reduce((n,o)=>n+o)/t.length},xi=({isSilent:e,status:t})=>t!=="dead"&&!e,Zc=e=>e.
filter(t=>t!==null).length>e.length/2?bs(e):null,Xc=({cordoned:e,isSilent:t,status:n},{lag:o,p99:l},r)=>n==="dead"?["cri\\
tical","dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:o!==null&&o>Jc?["warning","overloaded"]:l!==null&&l>r?[
"warning","slow"]:["ok",e?"cordoned":"alive"],Ri={critical:0,warning:1,unknown:2,ok:3},lo=({everyMs:e,nodes:t})=>{let n=Math.
max(1,Math.round(jc/e)),o=t.map(a=>oo(a.series,c=>xi(a)?c.slice(-n):[])),l=o.map(a=>oo(a,bs)),r=Math.max(Yc,(bs(l.map(({
p99:a})=>a))??0)*Kc);return t.map((a,c)=>{let d={...l[c],errors:Qc(o[c].errors)},[m,h]=Xc(a,oo(o[c],Zc),r);return{node:a,
level:m,status:h,isReporting:xi(a),recent:d}}).sort((a,c)=>Ri[a.level]-Ri[c.level]||to(a.node.node,c.node.node))};var ef={ok:"✓",warning:"!",critical:"✕"},Ss=8,tf=({nodes:e})=>s($,{children:[e.slice(0,Ss).map(({node:{node:t},status:n},o)=>s(
"span",{children:[o===0?"":", ",s(it,{node:t})," (",n,")"]},t)),e.length>Ss?\` and \${me(e.length-Ss,"more node")}\`:null]}),
nf=({nodes:e,text:t})=>{let n=e.find(({node:{node:r},status:a})=>t.startsWith(\`"\${r}" is \${a}\`))?.node.node,o=e.filter(({
node:{node:r}})=>r!==n),l=n!==void 0?". Also look at ":t===""?"Look at ":". Look at ";return s($,{children:[n===void 0?t:
s($,{children:["Node ",s(it,{node:n}),t.slice(\`"\${n}"\`.length)]}),o.length===0?null:s($,{children:[l,s(tf,{nodes:o})]})]})},
of=({pastWarnings:e})=>s("details",{class:"past",children:[s("summary",{children:"Earlier warnings in the logs"}),s("p",
{class:"hint",children:"Their causes may have ended, so they don't count as problems."}),s("ol",{class:"list timeline",children:e.
map(({atMs:t,text:n})=>s("li",{children:[s(Qe,{ms:t})," ",s("span",{children:n})]},n))})]}),Ei=({live:e,live:{data:t,error:n}})=>{
if(n!==void 0)return s("p",{class:"health critical",role:"alert",children:["✕ ",s(hs,{...e})]});if(t===void 0)return s(
"p",{class:"health",children:"Loading…"});let{findings:o,level:l,pastWarnings:r,text:a}=t.health,[c,...d]=o,m=d.find(({
of:_})=>_==="states"),h=lo(t).filter(({level:_})=>_==="warning"||_==="critical"),v=l==="ok"&&h.length>0?"warning":l;return s(
"div",{class:\`health \${v}\`,children:[s("p",{role:"status",children:[s("span",{"aria-hidden":"true",children:ef[v]})," ",
s(nf,{nodes:h,text:v===l?a:""})]}),c?.advice===void 0?null:s("p",{class:"remedy",children:["What to do: ",c.advice]}),m===
void 0?null:s("p",{class:"losses",children:m.text}),o.length===0?null:s("details",{class:"problems",children:[s("summary",
{children:"What is wrong, and what to do"}),s("ul",{children:o.map(({advice:_,condition:g,text:b})=>s("li",{children:[g===
void 0?b:\`\${b} [\${g}]\`,_===void 0?null:s("small",{children:_})]},b))})]}),r.length===0?null:s(of,{...t.health})]})};var Ti=[5,15,60],lf=15,ks=({query:e})=>Ti.find(t=>String(t)===e.minutes)??lf,so=({minutes:e})=>{let{path:t,query:n}=ye();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:o}})=>Et(J(t,{
...n,minutes:o}),!0),children:Ti.map(o=>s("option",{value:o,children:[o," minutes"]},o))})]})};var sf=3e3,Po={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},rf=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((l,r)=>l+r,0),
o=Object.entries(t).map(([l,r])=>\`\${Po[l]}: \${Be(r)}\`);return s("span",{class:"parts",title:o.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([l,r])=>s("i",{class:l,style:{width:\`\${r/
n*100}%\`}},l))}),Po[e]]})},Mi=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,render:({message:e,sworm:t,
type:n})=>s($,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Ca\\
lls",value:({calls:e})=>e,render:({calls:e})=>Ae(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,render:({
errors:e})=>s("span",{class:e>0?"bad":"",children:Ae(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,render:({
mean:e})=>Be(e)},{id:"p99",label:"p99",value:({p99:e})=>e,render:({p99:e})=>Be(e)},{id:"mostly",label:"Most of the time",
isText:!0,value:({mostly:e})=>Po[e],render:e=>s(rf,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>Pi(
e)?.node??"",render:e=>{let t=Pi(e);return t===void 0?null:s($,{children:[s(it,{...t})," ",s("small",{children:Be(t.p99)})]})}}],
Pi=({nodes:e})=>e.toSorted((t,n)=>n.p99-t.p99)[0],af=(e,t)=>e.flatMap(n=>{let o=n.nodes.find(({node:l})=>l===t);return o===
void 0?[]:[{...n,...o,nodes:[]}]}),xs=({minutes:e,node:t})=>{let n=ve("messages",{minutes:e},sf),o=t===void 0?Mi:Mi.filter(
({id:l})=>l!=="slowest");return s(Fe,{live:n,children:({messages:l,partial:r})=>s($,{children:[s(cn,{nodes:r.filter(a=>a===
(t??a)),what:"calls"}),s(no,{caption:"Messages with their response times",columns:o,rows:t===void 0?l:af(l,t),keyOf:({message:a,
sworm:c,type:d})=>JSON.stringify([c,d,a]),sort:"-p99",empty:\`No calls in the last \${me(e,"minute")}\`})]})})},Ai=({minutes:e})=>s(
"section",{"aria-labelledby":"messages",children:[s("header",{children:[s("h2",{id:"messages",children:"Messages"}),s(so,
{minutes:e})]}),s(xs,{minutes:e})]});var uf="uplot",cf="u-hz",ff="u-vt",df="u-title",pf="u-wrap",mf="u-under",hf="u-over",_f="u-axis",An="u-off",gf="u-select",
yf="u-cursor-x",vf="u-cursor-y",wf="u-cursor-pt",bf="u-legend",Sf="u-live",kf="u-inline",xf="u-series",Rf="u-marker",Li="\\
u-label",Ef="u-value",Lo="width",Co="height";var Ci="bottom",ro="left",Rs="right",zs="#000",Oi=zs+"0",Es="mousemove",Ni="mousedown",Ts="mouseup",Di="mouseenter",Fi="\\
mouseleave",Hi="dblclick",Tf="resize",Mf="scroll",$i="change",wl="dppxchange",Us="--",mo=typeof window<"u",Cs=mo?document:
null,ao=mo?window:null,Pf=mo?navigator:null,ue,_l;function Os(){let e=devicePixelRatio;ue!=e&&(ue=e,_l&&Ds($i,_l,Os),_l=
matchMedia(\`(min-resolution: \${ue-.001}dppx) and (max-resolution: \${ue+.001}dppx)\`),Ln($i,_l,Os),ao.dispatchEvent(new CustomEvent(
wl)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function Ns(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ke(e,t,n){e.style[t]=n+"px"}function Ft(e,t,n,o){let l=Cs.createElement(e);return t!=null&&ht(l,
t),n?.insertBefore(l,o),l}function Tt(e,t){return Ft("div",e,t)}var Vi=new WeakMap;function jt(e,t,n,o,l){let r="transla\\
te("+t+"px,"+n+"px)",a=Vi.get(e);r!=a&&(e.style.transform=r,Vi.set(e,r),t<0||n<0||t>o||n>l?ht(e,An):Ns(e,An))}var Ii=new WeakMap;
function Wi(e,t,n){let o=t+n,l=Ii.get(e);o!=l&&(Ii.set(e,o),e.style.background=t,e.style.borderColor=n)}var zi=new WeakMap;
function Ui(e,t,n,o){let l=t+""+n,r=zi.get(e);l!=r&&(zi.set(e,l),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
o?-t/2+"px":0,e.style.marginTop=o?-n/2+"px":0)}var Gs={passive:!0},Af={...Gs,capture:!0};function Ln(e,t,n,o){t.addEventListener(
e,n,o?Af:Gs)}function Ds(e,t,n,o){t.removeEventListener(e,n,Gs)}mo&&Os();function Ht(e,t,n,o){let l;n=n||0,o=o||t.length-
1;let r=o<=2147483647;for(;o-n>1;)l=r?n+o>>1:_t((n+o)/2),t[l]<e?n=l:o=l;return e-t[n]<=t[o]-e?n:o}function ga(e){return(n,o,l)=>{
let r=-1,a=-1;for(let c=o;c<=l;c++)if(e(n[c])){r=c;break}for(let c=l;c>=o;c--)if(e(n[c])){a=c;break}return[r,a]}}var ya=e=>e!=
null,va=e=>e!=null&&e>0,kl=ga(ya),Lf=ga(va);function Cf(e,t,n,o=0,l=!1){let r=l?Lf:kl,a=l?va:ya;[t,n]=r(e,t,n);let c=e[t],
d=e[t];if(t>-1)if(o==1)c=e[t],d=e[n];else if(o==-1)c=e[n],d=e[t];else for(let m=t;m<=n;m++){let h=e[m];a(h)&&(h<c?c=h:h>
d&&(d=h))}return[c??he,d??-he]}function xl(e,t,n,o){let l=qi(e),r=qi(t);e==t&&(l==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Zt:wa,c=l==1?_t:Mt,d=r==1?Mt:_t,m=c(a($e(e))),h=d(a($e(t))),v=uo(n,m),_=uo(n,h);return n==10&&(m<0&&(v=_e(v,-m)),h<0&&(_=
_e(_,-h))),o||n==2?(e=v*l,t=_*r):(e=xa(e,v),t=Rl(t,_)),[e,t]}function Bs(e,t,n,o){let l=xl(e,t,n,o);return e==0&&(l[0]=0),
t==0&&(l[1]=0),l}var qs=.1,Gi={mode:3,pad:qs},No={pad:0,soft:null,mode:0},Of={min:No,max:No};function bl(e,t,n,o){return El(
n)?Bi(e,t,n):(No.pad=n,No.soft=o?0:null,No.mode=o?3:0,Bi(e,t,Of))}function re(e,t){return e??t}function Nf(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Bi(e,t,n){let o=n.min,l=n.max,r=re(o.pad,
0),a=re(l.pad,0),c=re(o.hard,-he),d=re(l.hard,he),m=re(o.soft,he),h=re(l.soft,-he),v=re(o.mode,0),_=re(l.mode,0),g=t-e,b=Zt(
g),T=ot($e(e),$e(t)),M=Zt(T),A=$e(M-b);(g<1e-24||A>10)&&(g=0,(e==0||t==0)&&(g=1e-24,v==2&&m!=he&&(r=0),_==2&&h!=-he&&(a=
0)));let S=g||T||1e3,L=Zt(S),x=uo(10,_t(L)),Y=S*(g==0?e==0?.1:1:r),F=_e(xa(e-Y,x/10),24),Q=e>=m&&(v==1||v==3&&F<=m||v==2&&
F>=m)?m:he,G=ot(c,F<Q&&e>=Q?Q:$t(Q,F)),X=S*(g==0?t==0?.1:1:a),U=_e(Rl(t+X,x/10),24),P=t<=h&&(_==1||_==3&&U>=h||_==2&&U<=
h)?h:-he,B=$t(d,U>P&&t<=P?P:ot(P,U));return G==B&&G==0&&(B=100),[G,B]}var Df=new Intl.NumberFormat(mo?Pf.language:"en-US"),
js=e=>Df.format(e),gt=Math,vl=gt.PI,$e=gt.abs,_t=gt.floor,He=gt.round,Mt=gt.ceil,$t=gt.min,ot=gt.max,uo=gt.pow,qi=gt.sign,
Zt=gt.log10,wa=gt.log2,Ff=(e,t=1)=>gt.sinh(e)*t,Ms=(e,t=1)=>gt.asinh(e/t),he=1/0;function ji(e){return(Zt((e^e>>31)-(e>>
31))|0)+1}function Fs(e,t,n){return $t(ot(e,t),n)}function ba(e){return typeof e=="function"}function ne(e){return ba(e)?
e:()=>e}var Hf=()=>{},Sa=e=>e,ka=(e,t)=>t,$f=e=>null,Ki=e=>!0,Yi=(e,t)=>e==t,Vf=/\\.\\d*?(?=9{6,}|0{6,})/gm,Cn=e=>{if(Ea(e)||
dn.has(e))return e;let t=\`\${e}\`,n=t.match(Vf);if(n==null)return e;let o=n[0].length-1;if(t.indexOf("e-")!=-1){let[l,r]=t.
split("e");return+\`\${Cn(l)}e\${r}\`}return _e(e,o)};function Mn(e,t){return Cn(_e(Cn(e/t))*t)}function Rl(e,t){return Cn(Mt(
Cn(e/t))*t)}function xa(e,t){return Cn(_t(Cn(e/t))*t)}function _e(e,t=0){if(Ea(e))return e;let n=10**t,o=e*n*(1+Number.EPSILON);
return He(o)/n}var dn=new Map;function Ra(e){return((""+e).split(".")[1]||"").length}function Fo(e,t,n,o){let l=[],r=o.map(
Ra);for(let a=t;a<n;a++){let c=$e(a),d=_e(uo(e,a),c);for(let m=0;m<o.length;m++){let h=e==10?+\`\${o[m]}e\${a}\`:o[m]*d,v=(a>=
0?0:c)+(a>=r[m]?0:r[m]),_=e==10?h:_e(h,v);l.push(_),dn.set(_,v)}}return l}var Do={},Ks=[],co=[null,null],fn=Array.isArray,
Ea=Number.isInteger,If=e=>e===void 0;function Ji(e){return typeof e=="string"}function El(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Wf(e){return e!=null&&typeof e=="object"}var zf=Object.getPrototypeOf(
Uint8Array),Ta="__proto__";function fo(e,t=El){let n;if(fn(e)){let o=e.find(l=>l!=null);if(fn(o)||t(o)){n=Array(e.length);
for(let l=0;l<e.length;l++)n[l]=fo(e[l],t)}else n=e.slice()}else if(e instanceof zf)n=e.slice();else if(t(e)){n={};for(let o in e)
o!=Ta&&(n[o]=fo(e[o],t))}else n=e;return n}function Ce(e){let t=arguments;for(let n=1;n<t.length;n++){let o=t[n];for(let l in o)
l!=Ta&&(El(e[l])?Ce(e[l],fo(o[l])):e[l]=fo(o[l]))}return e}var Uf=0,Gf=1,Bf=2;function qf(e,t,n){for(let o=0,l,r=-1;o<t.
length;o++){let a=t[o];if(a>r){for(l=a-1;l>=0&&e[l]==null;)e[l--]=null;for(l=a+1;l<n&&e[l]==null;)e[r=l++]=null}}}function jf(e,t){
if(Jf(e)){let a=e[0].slice();for(let c=1;c<e.length;c++)a.push(...e[c].slice(1));return Qf(a[0])||(a=Yf(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let d=e[a][0],m=d.length;for(let h=0;h<m;h++)n.add(d[h])}let o=[Array.from(n).sort((a,c)=>a-
c)],l=o[0].length,r=new Map;for(let a=0;a<l;a++)r.set(o[0][a],a);for(let a=0;a<e.length;a++){let c=e[a],d=c[0];for(let m=1;m<
c.length;m++){let h=c[m],v=Array(l).fill(void 0),_=t?t[a][m]:Gf,g=[];for(let b=0;b<h.length;b++){let T=h[b],M=r.get(d[b]);
T===null?_!=Uf&&(v[M]=T,_==Bf&&g.push(M)):v[M]=T}qf(v,g,l),o.push(v)}}return o}var Kf=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Yf(e){let t=e[0],n=t.length,o=Array(n);for(let r=0;r<o.length;r++)o[r]=r;o.sort(
(r,a)=>t[r]-t[a]);let l=[];for(let r=0;r<e.length;r++){let a=e[r],c=Array(n);for(let d=0;d<n;d++)c[d]=a[o[d]];l.push(c)}
return l}function Jf(e){let t=e[0][0],n=t.length;for(let o=1;o<e.length;o++){let l=e[o][0];if(l.length!=n)return!1;if(l!=
t){for(let r=0;r<n;r++)if(l[r]!=t[r])return!1}}return!0}function Qf(e,t=100){let n=e.length;if(n<=1)return!0;let o=0,l=n-
1;for(;o<=l&&e[o]==null;)o++;for(;l>=o&&e[l]==null;)l--;if(l<=o)return!0;let r=ot(1,_t((l-o+1)/t));for(let a=e[o],c=o+r;c<=
l;c+=r){let d=e[c];if(d!=null){if(d<=a)return!1;a=d}}return!0}var Ma=["January","February","March","April","May","June",
"July","August","September","October","November","December"],Pa=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function Aa(e){return e.slice(0,3)}var Zf=Pa.map(Aa),Xf=Ma.map(Aa),ed={MMMM:Ma,MMM:Xf,WWWW:Pa,WWW:Zf};function Ao(e){
return(e<10?"0":"")+e}function td(e){return(e<10?"00":e<100?"0":"")+e}var nd={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Ao(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Ao(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Ao(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Ao(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Ao(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>td(e.getMilliseconds())};function Ys(e,t){t=t||ed;let n=[],o=/\\{([a-z]+)\\}|[^{]+/gi,l;for(;l=o.exec(
e);)n.push(l[0][0]=="{"?nd[l[1]]:l[0]);return r=>{let a="";for(let c=0;c<n.length;c++)a+=typeof n[c]=="string"?n[c]:n[c](
r,t);return a}}var od=new Intl.DateTimeFormat().resolvedOptions().timeZone;function ld(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==od?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var La=e=>e%1==0,Sl=[1,2,2.5,5],sd=Fo(10,-32,0,Sl),Ca=Fo(10,0,32,Sl),rd=Ca.filter(La),Pn=sd.concat(
Ca),Js=\`
\`,Oa="{YYYY}",Qi=Js+Oa,Na="{M}/{D}",Oo=Js+Na,gl=Oo+"/{YY}",Da="{aa}",id="{h}:{mm}",io=id+Da,Zi=Js+io,Xi=":{ss}",fe=null;
function Fa(e){let t=e*1e3,n=t*60,o=n*60,l=o*24,r=l*30,a=l*365,d=(e==1?Fo(10,0,3,Sl).filter(La):Fo(10,-3,0,Sl)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,l,l*2,l*3,l*4,l*5,l*6,l*7,l*8,l*9,l*10,l*15,r,r*2,r*
3,r*4,r*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),m=[[a,Oa,fe,fe,fe,fe,fe,fe,1],[l*28,"{MMM}",Qi,fe,fe,fe,fe,fe,1],[l,Na,Qi,fe,
fe,fe,fe,fe,1],[o,"{h}"+Da,gl,fe,Oo,fe,fe,fe,1],[n,io,gl,fe,Oo,fe,fe,fe,1],[t,Xi,gl+" "+io,fe,Oo+" "+io,fe,Zi,fe,1],[e,Xi+
".{fff}",gl+" "+io,fe,Oo+" "+io,fe,Zi,fe,1]];function h(v){return(_,g,b,T,M,A)=>{let S=[],L=M>=a,x=M>=r&&M<a,Y=v(b),F=_e(
Y*e,3),Q=Ps(Y.getFullYear(),L?0:Y.getMonth(),x||L?1:Y.getDate()),G=_e(Q*e,3);if(x||L){let X=x?M/r:0,U=L?M/a:0,P=F==G?F:_e(
Ps(Q.getFullYear()+U,Q.getMonth()+X,1)*e,3),B=new Date(He(P/e)),O=B.getFullYear(),j=B.getMonth();for(let z=0;P<=T;z++){let oe=Ps(
O+U*z,j+X*z,1),W=oe-v(_e(oe*e,3));P=_e((+oe+W)*e,3),P<=T&&S.push(P)}}else{let X=M>=l?l:M,U=_t(b)-_t(F),P=G+U+Rl(F-G,X);S.
push(P);let B=v(P),O=B.getHours()+B.getMinutes()/n+B.getSeconds()/o,j=M/o,z=_.axes[g]._space,oe=A/z;for(;P=_e(P+M,e==1?0:
3),!(P>T);)if(j>1){let W=_t(_e(O+j,6))%24,le=v(P).getHours()-W;le>1&&(le=-1),P-=le*o,O=(O+j)%24;let de=S[S.length-1];_e(
(P-de)/M,3)*oe>=.7&&S.push(P)}else S.push(P)}return S}}return[d,m,h]}var[ad,ud,cd]=Fa(1),[fd,dd,pd]=Fa(.001);Fo(2,-53,53,
[1]);function ea(e,t){return e.map(n=>n.map((o,l)=>l==0||l==8||o==null?o:t(l==1||n[8]==0?o:n[1]+o)))}function ta(e,t){return(n,o,l,r,a)=>{
let c=t.find(b=>a>=b[0])||t[t.length-1],d,m,h,v,_,g;return o.map(b=>{let T=e(b),M=T.getFullYear(),A=T.getMonth(),S=T.getDate(),
L=T.getHours(),x=T.getMinutes(),Y=T.getSeconds(),F=M!=d&&c[2]||A!=m&&c[3]||S!=h&&c[4]||L!=v&&c[5]||x!=_&&c[6]||Y!=g&&c[7]||
c[1];return d=M,m=A,h=S,v=L,_=x,g=Y,F(T)})}}function md(e,t){let n=Ys(t);return(o,l,r,a,c)=>l.map(d=>n(e(d)))}function Ps(e,t,n){
return new Date(e,t,n)}function na(e,t){return t(e)}var hd="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function oa(e,t){return(n,o,l,r)=>r==
null?Us:t(e(o))}function _d(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function gd(e,t){return e.series[t].fill(e,t)}var yd={show:!0,live:!0,isolate:!1,mount:Hf,markers:{show:!0,width:2,stroke:_d,
fill:gd,dash:"solid"},idx:null,idxs:null,values:[]};function vd(e,t){let n=e.cursor.points,o=Tt(),l=n.size(e,t);ke(o,Lo,
l),ke(o,Co,l);let r=l/-2;ke(o,"marginLeft",r),ke(o,"marginTop",r);let a=n.width(e,t,l);return a&&ke(o,"borderWidth",a),o}
function wd(e,t){let n=e.series[t].points;return n._fill||n._stroke}function bd(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function Sd(e,t){return e.series[t].points.size}var As=[0,0];function kd(e,t,n){return As[0]=t,As[1]=n,As}function yl(e,t,n,o=!0){
return l=>{l.button==0&&(!o||l.target==t)&&n(l)}}function Ls(e,t,n,o=!0){return l=>{(!o||l.target==t)&&n(l)}}var xd={show:!0,
x:!0,y:!0,lock:!1,move:kd,points:{one:!1,show:vd,size:Sd,width:0,stroke:bd,fill:wd},bind:{mousedown:yl,mouseup:yl,click:yl,
dblclick:yl,mousemove:Ls,mouseleave:Ls,mouseenter:Ls},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,o,l)=>o-l,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Ha={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Qs=Ce({},Ha,
{filter:ka}),$a=Ce({},Qs,{size:10}),Va=Ce({},Ha,{show:!1}),Zs='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Ia="bold "+Zs,Wa=1.5,la={show:!0,scale:"x",stroke:zs,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ia,
side:2,grid:Qs,ticks:$a,border:Va,font:Zs,lineGap:Wa,rotate:0},Rd="Value",Ed="Time",sa={show:!0,scale:"x",auto:!1,sorted:1,
min:he,max:-he,idxs:[]};function Td(e,t,n,o,l){return t.map(r=>r==null?"":js(r))}function Md(e,t,n,o,l,r,a){let c=[],d=dn.
get(l)||0;n=a?n:_e(Rl(n,l),d);for(let m=n;m<=o;m=_e(m+l,d))c.push(Object.is(m,-0)?0:m);return c}function Hs(e,t,n,o,l,r,a){
let c=[],d=e.scales[e.axes[t].scale].log,m=d==10?Zt:wa,h=_t(m(n));l=uo(d,h),d==10&&(l=Pn[Ht(l,Pn)]);let v=n,_=l*d;d==10&&
(_=Pn[Ht(_,Pn)]);do c.push(v),v=v+l,d==10&&!dn.has(v)&&(v=_e(v,dn.get(l))),v>=_&&(l=v,_=l*d,d==10&&(_=Pn[Ht(_,Pn)]));while(v<=
o);return c}function Pd(e,t,n,o,l,r,a){let d=e.scales[e.axes[t].scale].asinh,m=o>d?Hs(e,t,ot(d,n),o,l):[d],h=o>=0&&n<=0?
[0]:[];return(n<-d?Hs(e,t,ot(d,-o),-n,l):[d]).reverse().map(_=>-_).concat(h,m)}var za=/./,Ad=/[12357]/,Ld=/[125]/,ra=/1/,
$s=(e,t,n,o)=>e.map((l,r)=>t==4&&l==0||r%o==0&&n.test(l.toExponential()[l<0?1:0])?l:null);function Cd(e,t,n,o,l){let r=e.
axes[n],a=r.scale,c=e.scales[a],d=e.valToPos,m=r._space,h=d(10,a),v=d(9,a)-h>=m?za:d(7,a)-h>=m?Ad:d(5,a)-h>=m?Ld:ra;if(v==
ra){let _=$e(d(1,a)-h);if(_<m)return $s(t.slice().reverse(),c.distr,v,Mt(m/_)).reverse()}return $s(t,c.distr,v,1)}function Od(e,t,n,o,l){
let r=e.axes[n],a=r.scale,c=r._space,d=e.valToPos,m=$e(d(1,a)-d(2,a));return m<c?$s(t.slice().reverse(),3,za,Mt(c/m)).reverse():
t}function Nd(e,t,n,o){return o==null?Us:t==null?"":js(t)}var ia={show:!0,scale:"y",stroke:zs,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Ia,side:3,grid:Qs,ticks:$a,border:Va,font:Zs,lineGap:Wa,rotate:0};function Dd(e,t){let n=3+
(e||1)*2;return _e(n*t,3)}function Fd(e,t){let{scale:n,idxs:o}=e.series[0],l=e._data[0],r=e.valToPos(l[o[0]],n,!0),a=e.valToPos(
l[o[1]],n,!0),c=$e(a-r),d=e.series[t],m=c/(d.points.space*ue);return o[1]-o[0]<=m}var aa={scale:null,auto:!0,sorted:0,min:he,
max:-he},Ua=(e,t,n,o,l)=>l,ua={show:!0,auto:!0,sorted:0,gaps:Ua,alpha:1,facets:[Ce({},aa,{scale:"x"}),Ce({},aa,{scale:"y"})]},
ca={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Ua,alpha:1,points:{show:Fd,filter:null},values:null,min:he,max:-he,
idxs:[],path:null,clip:null};function Hd(e,t,n,o,l){return n/10}var Ga={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},$d=Ce({},Ga,{time:!1,ori:1}),fa={};function Ba(e,t){let n=fa[e];return n||(n={key:e,plots:[],sub(o){
n.plots.push(o)},unsub(o){n.plots=n.plots.filter(l=>l!=o)},pub(o,l,r,a,c,d,m){for(let h=0;h<n.plots.length;h++)n.plots[h]!=
l&&n.plots[h].pub(o,l,r,a,c,d,m)}},e!=null&&(fa[e]=n)),n}var po=1,Vs=2;function On(e,t,n){let o=e.mode,l=e.series[t],r=o==
2?e._data[t]:e._data,a=e.scales,c=e.bbox,d=r[0],m=o==2?r[1]:r[t],h=o==2?a[l.facets[0].scale]:a[e.series[0].scale],v=o==2?
a[l.facets[1].scale]:a[l.scale],_=c.left,g=c.top,b=c.width,T=c.height,M=e.valToPosH,A=e.valToPosV;return h.ori==0?n(l,d,
m,h,v,M,A,_,g,b,T,Ml,ho,Al,ja,Ya):n(l,d,m,h,v,A,M,g,_,T,b,Pl,_o,tr,Ka,Ja)}function Xs(e,t){let n=0,o=0,l=re(e.bands,Ks);
for(let r=0;r<l.length;r++){let a=l[r];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?
1:o==3?2:0]}function Vd(e,t,n,o,l){let r=e.mode,a=e.series[t],c=r==2?a.facets[1].scale:a.scale,d=e.scales[c];return l==-1?
d.min:l==1?d.max:d.distr==3?d.dir==1?d.min:d.max:0}function Xt(e,t,n,o,l,r){return On(e,t,(a,c,d,m,h,v,_,g,b,T,M)=>{let A=a.
pxRound,S=m.dir*(m.ori==0?1:-1),L=m.ori==0?ho:_o,x,Y;S==1?(x=n,Y=o):(x=o,Y=n);let F=A(v(c[x],m,T,g)),Q=A(_(d[x],h,M,b)),
G=A(v(c[Y],m,T,g)),X=A(_(r==1?h.max:h.min,h,M,b)),U=new Path2D(l);return L(U,G,X),L(U,F,X),L(U,F,Q),U})}function Tl(e,t,n,o,l,r){
let a=null;if(e.length>0){a=new Path2D;let c=t==0?Al:tr,d=n;for(let v=0;v<e.length;v++){let _=e[v];if(_[1]>_[0]){let g=_[0]-
d;g>0&&c(a,d,o,g,o+r),d=_[1]}}let m=n+l-d,h=10;m>0&&c(a,d,o-h/2,m,o+r+h)}return a}function Id(e,t,n){let o=e[e.length-1];
o&&o[0]==t?o[1]=n:e.push([t,n])}function er(e,t,n,o,l,r,a){let c=[],d=e.length;for(let m=l==1?n:o;m>=n&&m<=o;m+=l)if(t[m]===
null){let v=m,_=m;if(l==1)for(;++m<=o&&t[m]===null;)_=m;else for(;--m>=n&&t[m]===null;)_=m;let g=r(e[v]),b=_==v?g:r(e[_]),
T=v-l;g=a<=0&&T>=0&&T<d?r(e[T]):g;let A=_+l;b=a>=0&&A>=0&&A<d?r(e[A]):b,b>=g&&c.push([g,b])}return c}function da(e){return e==
0?Sa:e==1?He:t=>Mn(t,e)}function qa(e){let t=e==0?Ml:Pl,n=e==0?(l,r,a,c,d,m)=>{l.arcTo(r,a,c,d,m)}:(l,r,a,c,d,m)=>{l.arcTo(
a,r,d,c,m)},o=e==0?(l,r,a,c,d)=>{l.rect(r,a,c,d)}:(l,r,a,c,d)=>{l.rect(a,r,d,c)};return(l,r,a,c,d,m=0,h=0)=>{m==0&&h==0?
o(l,r,a,c,d):(m=$t(m,c/2,d/2),h=$t(h,c/2,d/2),t(l,r+m,a),n(l,r+c,a,r+c,a+d,m),n(l,r+c,a+d,r,a+d,h),n(l,r,a+d,r,a,h),n(l,
r,a,r+c,a,m),l.closePath())}}var Ml=(e,t,n)=>{e.moveTo(t,n)},Pl=(e,t,n)=>{e.moveTo(n,t)},ho=(e,t,n)=>{e.lineTo(t,n)},_o=(e,t,n)=>{
e.lineTo(n,t)},Al=qa(0),tr=qa(1),ja=(e,t,n,o,l,r)=>{e.arc(t,n,o,l,r)},Ka=(e,t,n,o,l,r)=>{e.arc(n,t,o,l,r)},Ya=(e,t,n,o,l,r,a)=>{
e.bezierCurveTo(t,n,o,l,r,a)},Ja=(e,t,n,o,l,r,a)=>{e.bezierCurveTo(n,t,l,o,a,r)};function Qa(e){return(t,n,o,l,r)=>On(t,
n,(a,c,d,m,h,v,_,g,b,T,M)=>{let{pxRound:A,points:S}=a,L,x;m.ori==0?(L=Ml,x=ja):(L=Pl,x=Ka);let Y=_e(S.width*ue,3),F=(S.size-
S.width)/2*ue,Q=_e(F*2,3),G=new Path2D,X=new Path2D,{left:U,top:P,width:B,height:O}=t.bbox;Al(X,U-Q,P-Q,B+Q*2,O+Q*2);let j=z=>{
if(d[z]!=null){let oe=A(v(c[z],m,T,g)),W=A(_(d[z],h,M,b));L(G,oe+F,W),x(G,oe,W,F,0,vl*2)}};if(r)r.forEach(j);else for(let z=o;z<=
l;z++)j(z);return{stroke:Y>0?G:null,fill:G,clip:X,flags:po|Vs}})}function Za(e){return(t,n,o,l,r,a)=>{o!=l&&(r!=o&&a!=o&&
e(t,n,o),r!=l&&a!=l&&e(t,n,l),e(t,n,a))}}var Wd=Za(ho),zd=Za(_o);function Xa(e){let t=re(e?.alignGaps,0);return(n,o,l,r)=>On(
n,o,(a,c,d,m,h,v,_,g,b,T,M)=>{[l,r]=kl(d,l,r);let A=a.pxRound,S=O=>A(v(O,m,T,g)),L=O=>A(_(O,h,M,b)),x,Y;m.ori==0?(x=ho,Y=
Wd):(x=_o,Y=zd);let F=m.dir*(m.ori==0?1:-1),Q={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:po},G=Q.stroke,
X=!1;if(r-l>=T*4){let O=V=>n.posToVal(V,m.key,!0),j=null,z=null,oe,W,lt,xe=S(c[F==1?l:r]),le=S(c[l]),de=S(c[r]),ee=O(F==
1?le+1:de-1);for(let V=F==1?l:r;V>=l&&V<=r;V+=F){let Oe=c[V],Re=(F==1?Oe<ee:Oe>ee)?xe:S(Oe),ce=d[V];Re==xe?ce!=null?(W=ce,
j==null?(x(G,Re,L(W)),oe=j=z=W):W<j?j=W:W>z&&(z=W)):ce===null&&(X=!0):(j!=null&&Y(G,xe,L(j),L(z),L(oe),L(W)),ce!=null?(W=
ce,x(G,Re,L(W)),j=z=oe=W):(j=z=null,ce===null&&(X=!0)),xe=Re,ee=O(xe+F))}j!=null&&j!=z&&lt!=xe&&Y(G,xe,L(j),L(z),L(oe),L(
W))}else for(let O=F==1?l:r;O>=l&&O<=r;O+=F){let j=d[O];j===null?X=!0:j!=null&&x(G,S(c[O]),L(j))}let[P,B]=Xs(n,o);if(a.fill!=
null||P!=0){let O=Q.fill=new Path2D(G),j=a.fillTo(n,o,a.min,a.max,P),z=L(j),oe=S(c[l]),W=S(c[r]);F==-1&&([W,oe]=[oe,W]),
x(O,W,z),x(O,oe,z)}if(!a.spanGaps){let O=[];X&&O.push(...er(c,d,l,r,F,S,t)),Q.gaps=O=a.gaps(n,o,l,r,O),Q.clip=Tl(O,m.ori,
g,b,T,M)}return B!=0&&(Q.band=B==2?[Xt(n,o,l,r,G,-1),Xt(n,o,l,r,G,1)]:Xt(n,o,l,r,G,B)),Q})}function Ud(e){let t=re(e.align,
1),n=re(e.ascDesc,!1),o=re(e.alignGaps,0),l=re(e.extend,!1);return(r,a,c,d)=>On(r,a,(m,h,v,_,g,b,T,M,A,S,L)=>{[c,d]=kl(v,
c,d);let x=m.pxRound,{left:Y,width:F}=r.bbox,Q=le=>x(b(le,_,S,M)),G=le=>x(T(le,g,L,A)),X=_.ori==0?ho:_o,U={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:po},P=U.stroke,B=_.dir*(_.ori==0?1:-1),O=G(v[B==1?c:d]),j=Q(h[B==1?c:d]),z=j,
oe=j;l&&t==-1&&(oe=Y,X(P,oe,O)),X(P,j,O);for(let le=B==1?c:d;le>=c&&le<=d;le+=B){let de=v[le];if(de==null)continue;let ee=Q(
h[le]),V=G(de);t==1?X(P,ee,O):X(P,z,V),X(P,ee,V),O=V,z=ee}let W=z;l&&t==1&&(W=Y+F,X(P,W,O));let[lt,xe]=Xs(r,a);if(m.fill!=
null||lt!=0){let le=U.fill=new Path2D(P),de=m.fillTo(r,a,m.min,m.max,lt),ee=G(de);X(le,W,ee),X(le,oe,ee)}if(!m.spanGaps){
let le=[];le.push(...er(h,v,c,d,B,Q,o));let de=m.width*ue/2,ee=n||t==1?de:-de,V=n||t==-1?-de:de;le.forEach(Oe=>{Oe[0]+=ee,
Oe[1]+=V}),U.gaps=le=m.gaps(r,a,c,d,le),U.clip=Tl(le,_.ori,M,A,S,L)}return xe!=0&&(U.band=xe==2?[Xt(r,a,c,d,P,-1),Xt(r,a,
c,d,P,1)]:Xt(r,a,c,d,P,xe)),U})}function pa(e,t,n,o,l,r,a=he){if(e.length>1){let c=null;for(let d=0,m=1/0;d<e.length;d++)
if(t[d]!==void 0){if(c!=null){let h=$e(e[d]-e[c]);h<m&&(m=h,a=$e(n(e[d],o,l,r)-n(e[c],o,l,r)))}c=d}}return a}function Gd(e){
e=e||Do;let t=re(e.size,[.6,he,1]),n=e.align||0,o=e.gap||0,l=e.radius;l=l==null?[0,0]:typeof l=="number"?[l,0]:l;let r=ne(
l),a=1-t[0],c=re(t[1],he),d=re(t[2],1),m=re(e.disp,Do),h=re(e.each,g=>{}),{fill:v,stroke:_}=m;return(g,b,T,M)=>On(g,b,(A,S,L,x,Y,F,Q,G,X,U,P)=>{
let B=A.pxRound,O=n,j=o*ue,z=c*ue,oe=d*ue,W,lt;x.ori==0?[W,lt]=r(g,b):[lt,W]=r(g,b);let xe=x.dir*(x.ori==0?1:-1),le=x.ori==
0?Al:tr,de=x.ori==0?h:(D,ge,Ne,Hn,hn,It,_n)=>{h(D,ge,Ne,hn,Hn,_n,It)},ee=re(g.bands,Ks).find(D=>D.series[0]==b),V=ee!=null?
ee.dir:0,Oe=A.fillTo(g,b,A.min,A.max,V),Ze=B(Q(Oe,Y,P,X)),Re,ce,Pt,at=U,Te=B(A.width*ue),Vt=!1,Kt=null,yt=null,nn=null,Nn=null;
v!=null&&(Te==0||_!=null)&&(Vt=!0,Kt=v.values(g,b,T,M),yt=new Map,new Set(Kt).forEach(D=>{D!=null&&yt.set(D,new Path2D)}),
Te>0&&(nn=_.values(g,b,T,M),Nn=new Map,new Set(nn).forEach(D=>{D!=null&&Nn.set(D,new Path2D)})));let{x0:Dn,size:go}=m;if(Dn!=
null&&go!=null){O=1,S=Dn.values(g,b,T,M),Dn.unit==2&&(S=S.map(Ne=>g.posToVal(G+Ne*U,x.key,!0)));let D=go.values(g,b,T,M);
go.unit==2?ce=D[0]*U:ce=F(D[0],x,U,G)-F(0,x,U,G),at=pa(S,L,F,x,U,G,at),Pt=at-ce+j}else at=pa(S,L,F,x,U,G,at),Pt=at*a+j,ce=
at-Pt;Pt<1&&(Pt=0),Te>=ce/2&&(Te=0),Pt<5&&(B=Sa);let Io=Pt>0,pn=at-Pt-(Io?Te:0);ce=B(Fs(pn,oe,z)),Re=(O==0?ce/2:O==xe?0:
ce)-O*xe*((O==0?j/2:0)+(Io?Te/2:0));let Xe={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Fn=Vt?null:new Path2D,
Yt=null;if(ee!=null)Yt=g.data[ee.series[1]];else{let{y0:D,y1:ge}=m;D!=null&&ge!=null&&(L=ge.values(g,b,T,M),Yt=D.values(
g,b,T,M))}let mn=W*ce,Z=lt*ce;for(let D=xe==1?T:M;D>=T&&D<=M;D+=xe){let ge=L[D];if(ge==null)continue;if(Yt!=null){let st=Yt[D]??
0;if(ge-st==0)continue;Ze=Q(st,Y,P,X)}let Ne=x.distr!=2||m!=null?S[D]:D,Hn=F(Ne,x,U,G),hn=Q(re(ge,Oe),Y,P,X),It=B(Hn-Re),
_n=B(ot(hn,Ze)),ut=B($t(hn,Ze)),vt=_n-ut;if(ge!=null){let st=ge<0?Z:mn,At=ge<0?mn:Z;Vt?(Te>0&&nn[D]!=null&&le(Nn.get(nn[D]),
It,ut+_t(Te/2),ce,ot(0,vt-Te),st,At),Kt[D]!=null&&le(yt.get(Kt[D]),It,ut+_t(Te/2),ce,ot(0,vt-Te),st,At)):le(Fn,It,ut+_t(
Te/2),ce,ot(0,vt-Te),st,At),de(g,b,D,It-Te/2,ut,ce+Te,vt)}}return Te>0?Xe.stroke=Vt?Nn:Fn:Vt||(Xe._fill=A.width==0?A._fill:
A._stroke??A._fill,Xe.width=0),Xe.fill=Vt?yt:Fn,Xe})}function Bd(e,t){let n=re(t?.alignGaps,0);return(o,l,r,a)=>On(o,l,(c,d,m,h,v,_,g,b,T,M,A)=>{
[r,a]=kl(m,r,a);let S=c.pxRound,L=W=>S(_(W,h,M,b)),x=W=>S(g(W,v,A,T)),Y,F,Q;h.ori==0?(Y=Ml,Q=ho,F=Ya):(Y=Pl,Q=_o,F=Ja);let G=h.
dir*(h.ori==0?1:-1),X=L(d[G==1?r:a]),U=X,P=[],B=[];for(let W=G==1?r:a;W>=r&&W<=a;W+=G)if(m[W]!=null){let xe=d[W],le=L(xe);
P.push(U=le),B.push(x(m[W]))}let O={stroke:e(P,B,Y,Q,F,S),fill:null,clip:null,band:null,gaps:null,flags:po},j=O.stroke,[
z,oe]=Xs(o,l);if(c.fill!=null||z!=0){let W=O.fill=new Path2D(j),lt=c.fillTo(o,l,c.min,c.max,z),xe=x(lt);Q(W,U,xe),Q(W,X,
xe)}if(!c.spanGaps){let W=[];W.push(...er(d,m,r,a,G,L,n)),O.gaps=W=c.gaps(o,l,r,a,W),O.clip=Tl(W,h.ori,b,T,M,A)}return oe!=
0&&(O.band=oe==2?[Xt(o,l,r,a,j,-1),Xt(o,l,r,a,j,1)]:Xt(o,l,r,a,j,oe)),O})}function qd(e){return Bd(jd,e)}function jd(e,t,n,o,l,r){
let a=e.length;if(a<2)return null;let c=new Path2D;if(n(c,e[0],t[0]),a==2)o(c,e[1],t[1]);else{let d=Array(a),m=Array(a-1),
h=Array(a-1),v=Array(a-1);for(let _=0;_<a-1;_++)h[_]=t[_+1]-t[_],v[_]=e[_+1]-e[_],m[_]=h[_]/v[_];d[0]=m[0];for(let _=1;_<
a-1;_++)m[_]===0||m[_-1]===0||m[_-1]>0!=m[_]>0?d[_]=0:(d[_]=3*(v[_-1]+v[_])/((2*v[_]+v[_-1])/m[_-1]+(v[_]+2*v[_-1])/m[_]),
isFinite(d[_])||(d[_]=0));d[a-1]=m[a-2];for(let _=0;_<a-1;_++)l(c,e[_]+v[_]/3,t[_]+d[_]*v[_]/3,e[_+1]-v[_]/3,t[_+1]-d[_+
1]*v[_]/3,e[_+1],t[_+1])}return c}var Is=new Set;function ma(){for(let e of Is)e.syncRect(!0)}mo&&(Ln(Tf,ao,ma),Ln(Mf,ao,
ma,!0),Ln(wl,ao,()=>{Ye.pxRatio=ue}));var Kd=Xa(),Yd=Qa();function ha(e,t,n,o){return(o?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((r,a)=>Ws(r,a,t,n))}function Jd(e,t){return e.map((n,o)=>o==0?{}:Ce({},t,n))}function Ws(e,t,n,o){
return Ce({},t==0?n:o,e)}function eu(e,t,n){return t==null?co:[t,n]}var Qd=eu;function Zd(e,t,n){return t==null?co:bl(t,
n,qs,!0)}function tu(e,t,n,o){return t==null?co:xl(t,n,e.scales[o].log,!1)}var Xd=tu;function nu(e,t,n,o){return t==null?
co:Bs(t,n,e.scales[o].log,!1)}var ep=nu;function tp(e,t,n,o,l){let r=ot(ji(e),ji(t)),a=t-e,c=Ht(l/o*a,n);do{let d=n[c],m=o*
d/a;if(m>=l&&r+(d<5?dn.get(d):0)<=17)return[d,m]}while(++c<n.length);return[0,0]}function _a(e){let t,n;return e=e.replace(
/(\\d+)px/,(o,l)=>(t=He((n=+l)*ue))+"px"),[e,t,n]}function np(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=_e(t[2]*ue,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ye(e,t,n){let o={mode:re(e.mode,1)},l=o.mode;function r(i,u,f,p){
let y=u.valToPct(i);return p+f*(u.dir==-1?1-y:y)}function a(i,u,f,p){let y=u.valToPct(i);return p+f*(u.dir==-1?y:1-y)}function c(i,u,f,p){
return u.ori==0?r(i,u,f,p):a(i,u,f,p)}o.valToPosH=r,o.valToPosV=a;let d=!1;o.status=0;let m=o.root=Tt(uf);if(e.id!=null&&
(m.id=e.id),ht(m,e.class),e.title){let i=Tt(df,m);i.textContent=e.title}let h=Ft("canvas"),v=o.ctx=h.getContext("2d"),_=Tt(
pf,m);Ln("click",_,i=>{i.target===b&&(we!=Kn||Ee!=Yn)&&je.click(o,i)},!0);let g=o.under=Tt(mf,_);_.appendChild(h);let b=o.
over=Tt(hf,_);e=fo(e);let T=+re(e.pxAlign,1),M=da(T);(e.plugins||[]).forEach(i=>{i.opts&&(e=i.opts(o,e)||e)});let A=e.ms||
.001,S=o.series=l==1?ha(e.series||[],sa,ca,!1):Jd(e.series||[null],ua),L=o.axes=ha(e.axes||[],la,ia,!0),x=o.scales={},Y=o.
bands=e.bands||[];Y.forEach(i=>{i.fill=ne(i.fill||null),i.dir=re(i.dir,-1)});let F=l==2?S[1].facets[0].scale:S[0].scale,
Q={axes:Vu,series:Nu},G=(e.drawOrder||["axes","series"]).map(i=>Q[i]);function X(i){let u=i.distr==3?f=>Zt(f>0?f:i.clamp(
o,f,i.min,i.max,i.key)):i.distr==4?f=>Ms(f,i.asinh):i.distr==100?f=>i.fwd(f):f=>f;return f=>{let p=u(f),{_min:y,_max:w}=i,
k=w-y;return(p-y)/k}}function U(i){let u=x[i];if(u==null){let f=(e.scales||Do)[i]||Do;if(f.from!=null){U(f.from);let p=Ce(
{},x[f.from],f,{key:i});p.valToPct=X(p),x[i]=p}else{u=x[i]=Ce({},i==F?Ga:$d,f),u.key=i;let p=u.time,y=u.range,w=fn(y);if((i!=
F||l==2&&!p)&&(w&&(y[0]==null||y[1]==null)&&(y={min:y[0]==null?Gi:{mode:1,hard:y[0],soft:y[0]},max:y[1]==null?Gi:{mode:1,
hard:y[1],soft:y[1]}},w=!1),!w&&El(y))){let k=y;y=(R,E,C)=>E==null?co:bl(E,C,k)}u.range=ne(y||(p?Qd:i==F?u.distr==3?Xd:u.
distr==4?ep:eu:u.distr==3?tu:u.distr==4?nu:Zd)),u.auto=ne(w?!1:u.auto),u.clamp=ne(u.clamp||Hd),u._min=u._max=null,u.valToPct=
X(u)}}}U("x"),U("y"),l==1&&S.forEach(i=>{U(i.scale)}),L.forEach(i=>{U(i.scale)});for(let i in e.scales)U(i);let P=x[F],B=P.
distr,O,j;P.ori==0?(ht(m,cf),O=r,j=a):(ht(m,ff),O=a,j=r);let z={};for(let i in x){let u=x[i];(u.min!=null||u.max!=null)&&
(z[i]={min:u.min,max:u.max},u.min=u.max=null)}let oe=e.tzDate||(i=>new Date(He(i/A))),W=e.fmtDate||Ys,lt=A==1?cd(oe):pd(
oe),xe=ta(oe,ea(A==1?ud:dd,W)),le=oa(oe,na(hd,W)),de=[],ee=o.legend=Ce({},yd,e.legend),V=o.cursor=Ce({},xd,{drag:{y:l==2}},
e.cursor),Oe=ee.show,Ze=V.show,Re=ee.markers;ee.idxs=de,Re.width=ne(Re.width),Re.dash=ne(Re.dash),Re.stroke=ne(Re.stroke),
Re.fill=ne(Re.fill);let ce,Pt,at,Te=[],Vt=[],Kt,yt=!1,nn={};if(ee.live){let i=S[1]?S[1].values:null;yt=i!=null,Kt=yt?i(o,
1,0):{_:0};for(let u in Kt)nn[u]=Us}if(Oe)if(ce=Ft("table",bf,m),at=Ft("tbody",null,ce),ee.mount(o,ce),yt){Pt=Ft("thead",
null,ce,at);let i=Ft("tr",null,Pt);Ft("th",null,i);for(var Nn in Kt)Ft("th",Li,i).textContent=Nn}else ht(ce,kf),ee.live&&
ht(ce,Sf);let Dn={show:!0},go={show:!1};function Io(i,u){if(u==0&&(yt||!ee.live||l==2))return co;let f=[],p=Ft("tr",xf,at,
at.childNodes[u]);ht(p,i.class),i.show||ht(p,An);let y=Ft("th",null,p);if(Re.show){let R=Tt(Rf,y);if(u>0){let E=Re.width(
o,u);E&&(R.style.border=E+"px "+Re.dash(o,u)+" "+Re.stroke(o,u)),R.style.background=Re.fill(o,u)}}let w=Tt(Li,y);i.label instanceof
HTMLElement?w.appendChild(i.label):w.textContent=i.label,u>0&&(Re.show||(w.style.color=i.width>0?Re.stroke(o,u):Re.fill(
o,u)),Xe("click",y,R=>{if(V._lock)return;yn(R);let E=S.indexOf(i);if((R.ctrlKey||R.metaKey)!=ee.isolate){let C=S.some((N,H)=>H>
0&&H!=E&&N.show);S.forEach((N,H)=>{H>0&&zt(H,C?H==E?Dn:go:Dn,!0,Le.setSeries)})}else zt(E,{show:!i.show},!0,Le.setSeries)},
!1),Vn&&Xe(Di,y,R=>{V._lock||(yn(R),zt(S.indexOf(i),Qn,!0,Le.setSeries))},!1));for(var k in Kt){let R=Ft("td",Ef,p);R.textContent=
"--",f.push(R)}return[p,f]}let pn=new Map;function Xe(i,u,f,p=!0){let y=pn.get(u)||{},w=V.bind[i](o,u,f,p);w&&(Ln(i,u,y[i]=
w),pn.set(u,y))}function Fn(i,u,f){let p=pn.get(u)||{};for(let y in p)(i==null||y==i)&&(Ds(y,u,p[y]),delete p[y]);i==null&&
pn.delete(u)}let Yt=0,mn=0,Z=0,D=0,ge=0,Ne=0,Hn=ge,hn=Ne,It=Z,_n=D,ut=0,vt=0,st=0,At=0;o.bbox={};let Cl=!1,Wo=!1,$n=!1,gn=!1,
zo=!1,wt=!1;function Ol(i,u,f){(f||i!=o.width||u!=o.height)&&lr(i,u),Gn(!1),$n=!0,Wo=!0,Bn()}function lr(i,u){o.width=Yt=
Z=i,o.height=mn=D=u,ge=Ne=0,Tu(),Mu();let f=o.bbox;ut=f.left=Mn(ge*ue,.5),vt=f.top=Mn(Ne*ue,.5),st=f.width=Mn(Z*ue,.5),At=
f.height=Mn(D*ue,.5)}let xu=3;function Ru(){let i=!1,u=0;for(;!i;){u++;let f=Hu(u),p=$u(u);i=u==xu||f&&p,i||(lr(o.width,
o.height),Wo=!0)}}function Eu({width:i,height:u}){Ol(i,u)}o.setSize=Eu;function Tu(){let i=!1,u=!1,f=!1,p=!1;L.forEach((y,w)=>{
if(y.show&&y._show){let{side:k,_size:R}=y,E=k%2,C=y.label!=null?y.labelSize:0,N=R+C;N>0&&(E?(Z-=N,k==3?(ge+=N,p=!0):f=!0):
(D-=N,k==0?(Ne+=N,i=!0):u=!0))}}),vn[0]=i,vn[1]=f,vn[2]=u,vn[3]=p,Z-=on[1]+on[3],ge+=on[3],D-=on[2]+on[0],Ne+=on[0]}function Mu(){
let i=ge+Z,u=Ne+D,f=ge,p=Ne;function y(w,k){switch(w){case 1:return i+=k,i-k;case 2:return u+=k,u-k;case 3:return f-=k,f+
k;case 0:return p-=k,p+k}}L.forEach((w,k)=>{if(w.show&&w._show){let R=w.side;w._pos=y(R,w._size),w.label!=null&&(w._lpos=
y(R,w.labelSize))}})}if(V.dataIdx==null){let i=V.hover,u=i.skip=new Set(i.skip??[]);u.add(void 0);let f=i.prox=ne(i.prox),
p=i.bias??=0;V.dataIdx=(y,w,k,R)=>{if(w==0)return k;let E=k,C=f(y,w,k,R)??he,N=C>=0&&C<he,H=P.ori==0?Z:D,K=V.left,ie=t[0],
se=t[w];if(u.has(se[k])){E=null;let te=null,q=null,I;if(p==0||p==-1)for(I=k;te==null&&I-- >0;)u.has(se[I])||(te=I);if(p==
0||p==1)for(I=k;q==null&&I++<se.length;)u.has(se[I])||(q=I);if(te!=null||q!=null)if(N){let Se=te==null?-1/0:O(ie[te],P,H,
0),Me=q==null?1/0:O(ie[q],P,H,0),Ge=K-Se,pe=Me-K;Ge<=pe?Ge<=C&&(E=te):pe<=C&&(E=q)}else E=q==null?te:te==null?q:k-te<=q-
k?te:q}else N&&$e(K-O(ie[k],P,H,0))>C&&(E=null);return E}}let yn=i=>{V.event=i};V.idxs=de,V._lock=!1;let Je=V.points;Je.
show=ne(Je.show),Je.size=ne(Je.size),Je.stroke=ne(Je.stroke),Je.width=ne(Je.width),Je.fill=ne(Je.fill);let Wt=o.focus=Ce(
{},e.focus||{alpha:.3},V.focus),Vn=Wt.prox>=0,In=Vn&&Je.one,bt=[],Wn=[],zn=[];function sr(i,u){let f=Je.show(o,u);if(f instanceof
HTMLElement)return ht(f,wf),ht(f,i.class),jt(f,-10,-10,Z,D),b.insertBefore(f,bt[u]),f}function rr(i,u){if(l==1||u>0){let f=l==
1&&x[i.scale].time,p=i.value;i.value=f?Ji(p)?oa(oe,na(p,W)):p||le:p||Nd,i.label=i.label||(f?Ed:Rd)}if(In||u>0){i.width=i.
width==null?1:i.width,i.paths=i.paths||Kd||$f,i.fillTo=ne(i.fillTo||Vd),i.pxAlign=+re(i.pxAlign,T),i.pxRound=da(i.pxAlign),
i.stroke=ne(i.stroke||null),i.fill=ne(i.fill||null),i._stroke=i._fill=i._paths=i._focus=null;let f=Dd(ot(1,i.width),1),p=i.
points=Ce({},{size:f,width:ot(1,f*.2),stroke:i.stroke,space:f*2,paths:Yd,_stroke:null,_fill:null},i.points);p.show=ne(p.
show),p.filter=ne(p.filter),p.fill=ne(p.fill),p.stroke=ne(p.stroke),p.paths=ne(p.paths),p.pxAlign=i.pxAlign}if(Oe){let f=Io(
i,u);Te.splice(u,0,f[0]),Vt.splice(u,0,f[1]),ee.values.push(null)}if(Ze){de.splice(u,0,null);let f=null;In?u==0&&(f=sr(i,
u)):u>0&&(f=sr(i,u)),bt.splice(u,0,f),Wn.splice(u,0,0),zn.splice(u,0,0)}Ue("addSeries",u)}function Pu(i,u){u=u??S.length,
i=l==1?Ws(i,u,sa,ca):Ws(i,u,{},ua),S.splice(u,0,i),rr(S[u],u)}o.addSeries=Pu;function Au(i){if(S.splice(i,1),Oe){ee.values.
splice(i,1),Vt.splice(i,1);let u=Te.splice(i,1)[0];Fn(null,u.firstChild),u.remove()}Ze&&(de.splice(i,1),bt.splice(i,1)[0].
remove(),Wn.splice(i,1),zn.splice(i,1)),Ue("delSeries",i)}o.delSeries=Au;let vn=[!1,!1,!1,!1];function Lu(i,u){if(i._show=
i.show,i.show){let f=i.side%2,p=x[i.scale];p==null&&(i.scale=f?S[1].scale:F,p=x[i.scale]);let y=p.time;i.size=ne(i.size),
i.space=ne(i.space),i.rotate=ne(i.rotate),fn(i.incrs)&&i.incrs.forEach(k=>{!dn.has(k)&&dn.set(k,Ra(k))}),i.incrs=ne(i.incrs||
(p.distr==2?rd:y?A==1?ad:fd:Pn)),i.splits=ne(i.splits||(y&&p.distr==1?lt:p.distr==3?Hs:p.distr==4?Pd:Md)),i.stroke=ne(i.
stroke),i.grid.stroke=ne(i.grid.stroke),i.ticks.stroke=ne(i.ticks.stroke),i.border.stroke=ne(i.border.stroke);let w=i.values;
i.values=fn(w)&&!fn(w[0])?ne(w):y?fn(w)?ta(oe,ea(w,W)):Ji(w)?md(oe,w):w||xe:w||Td,i.filter=ne(i.filter||(p.distr>=3&&p.log==
10?Cd:p.distr==3&&p.log==2?Od:ka)),i.font=_a(i.font),i.labelFont=_a(i.labelFont),i._size=i.size(o,null,u,0),i._space=i._rotate=
i._incrs=i._found=i._splits=i._values=null,i._size>0&&(vn[u]=!0,i._el=Tt(_f,_))}}function yo(i,u,f,p){let[y,w,k,R]=f,E=u%
2,C=0;return E==0&&(R||w)&&(C=u==0&&!y||u==2&&!k?He(la.size/3):0),E==1&&(y||k)&&(C=u==1&&!w||u==3&&!R?He(ia.size/2):0),C}
let ir=o.padding=(e.padding||[yo,yo,yo,yo]).map(i=>ne(re(i,yo))),on=o._padding=ir.map((i,u)=>i(o,u,vn,0)),qe,Ve=null,Ie=null,
Uo=l==1?S[0].idxs:null,Lt=null,vo=!1;function ar(i,u){if(t=i??[],o.data=o._data=t,l==2){qe=0;for(let f=1;f<S.length;f++)
qe+=t[f][0].length}else{t.length==0&&(o.data=o._data=t=[[]]),Lt=t[0],qe=Lt.length;let f=t;if(B==2){f=t.slice();let p=f[0]=
Array(qe);for(let y=0;y<qe;y++)p[y]=y}o._data=t=f}if(Gn(!0),Ue("setData"),B==2&&($n=!0),u!==!1){let f=P;f.auto(o,vo)?Nl():
sn(F,f.min,f.max),gn=gn||V.left>=0,wt=!0,Bn()}}o.setData=ar;function Nl(){vo=!0;let i,u;l==1&&(qe>0?(Ve=Uo[0]=0,Ie=Uo[1]=
qe-1,i=t[0][Ve],u=t[0][Ie],B==2?(i=Ve,u=Ie):i==u&&(B==3?[i,u]=xl(i,i,P.log,!1):B==4?[i,u]=Bs(i,i,P.log,!1):P.time?u=i+He(
86400/A):[i,u]=bl(i,u,qs,!0))):(Ve=Uo[0]=i=null,Ie=Uo[1]=u=null)),sn(F,i,u)}let Go,Un,Dl,Fl,Hl,$l,Vl,Il,Wl,rt;function ur(i,u,f,p,y,w){
i??=Oi,f??=Ks,p??="butt",y??=Oi,w??="round",i!=Go&&(v.strokeStyle=Go=i),y!=Un&&(v.fillStyle=Un=y),u!=Dl&&(v.lineWidth=Dl=
u),w!=Hl&&(v.lineJoin=Hl=w),p!=$l&&(v.lineCap=$l=p),f!=Fl&&v.setLineDash(Fl=f)}function cr(i,u,f,p){u!=Un&&(v.fillStyle=
Un=u),i!=Vl&&(v.font=Vl=i),f!=Il&&(v.textAlign=Il=f),p!=Wl&&(v.textBaseline=Wl=p)}function zl(i,u,f,p,y=0){if(p.length>0&&
i.auto(o,vo)&&(u==null||u.min==null)){let w=re(Ve,0),k=re(Ie,p.length-1),R=f.min==null?Cf(p,w,k,y,i.distr==3):[f.min,f.max];
i.min=$t(i.min,f.min=R[0]),i.max=ot(i.max,f.max=R[1])}}let fr={min:null,max:null};function Cu(){for(let p in x){let y=x[p];
z[p]==null&&(y.min==null||z[F]!=null&&y.auto(o,vo))&&(z[p]=fr)}for(let p in x){let y=x[p];z[p]==null&&y.from!=null&&z[y.
from]!=null&&(z[p]=fr)}z[F]!=null&&Gn(!0);let i={};for(let p in z){let y=z[p];if(y!=null){let w=i[p]=fo(x[p],Wf);if(y.min!=
null)Ce(w,y);else if(p!=F||l==2)if(qe==0&&w.from==null){let k=w.range(o,null,null,p);w.min=k[0],w.max=k[1]}else w.min=he,
w.max=-he}}if(qe>0){S.forEach((p,y)=>{if(l==1){let w=p.scale,k=z[w];if(k==null)return;let R=i[w];if(y==0){let E=R.range(
o,R.min,R.max,w);R.min=E[0],R.max=E[1],Ve=Ht(R.min,t[0]),Ie=Ht(R.max,t[0]),Ie-Ve>1&&(t[0][Ve]<R.min&&Ve++,t[0][Ie]>R.max&&
Ie--),p.min=Lt[Ve],p.max=Lt[Ie]}else p.show&&p.auto&&zl(R,k,p,t[y],p.sorted);p.idxs[0]=Ve,p.idxs[1]=Ie}else if(y>0&&p.show&&
p.auto){let[w,k]=p.facets,R=w.scale,E=k.scale,[C,N]=t[y],H=i[R],K=i[E];H!=null&&zl(H,z[R],w,C,w.sorted),K!=null&&zl(K,z[E],
k,N,k.sorted),p.min=k.min,p.max=k.max}});for(let p in i){let y=i[p],w=z[p];if(y.from==null&&(w==null||w.min==null)){let k=y.
range(o,y.min==he?null:y.min,y.max==-he?null:y.max,p);y.min=k[0],y.max=k[1]}}}for(let p in i){let y=i[p];if(y.from!=null){
let w=i[y.from];if(w.min==null)y.min=y.max=null;else{let k=y.range(o,w.min,w.max,p);y.min=k[0],y.max=k[1]}}}let u={},f=!1;
for(let p in i){let y=i[p],w=x[p];if(w.min!=y.min||w.max!=y.max){w.min=y.min,w.max=y.max;let k=w.distr;w._min=k==3?Zt(w.
min):k==4?Ms(w.min,w.asinh):k==100?w.fwd(w.min):w.min,w._max=k==3?Zt(w.max):k==4?Ms(w.max,w.asinh):k==100?w.fwd(w.max):w.
max,u[p]=f=!0}}if(f){S.forEach((p,y)=>{l==2?y>0&&u.y&&(p._paths=null):u[p.scale]&&(p._paths=null)});for(let p in u)$n=!0,
Ue("setScale",p);Ze&&V.left>=0&&(gn=wt=!0)}for(let p in z)z[p]=null}function Ou(i){let u=Fs(Ve-1,0,qe-1),f=Fs(Ie+1,0,qe-
1);for(;i[u]==null&&u>0;)u--;for(;i[f]==null&&f<qe-1;)f++;return[u,f]}function Nu(){if(qe>0){let i=S.some(u=>u._focus)&&
rt!=Wt.alpha;i&&(v.globalAlpha=rt=Wt.alpha),S.forEach((u,f)=>{if(f>0&&u.show&&(dr(f,!1),dr(f,!0),u._paths==null)){let p=rt;
rt!=u.alpha&&(v.globalAlpha=rt=u.alpha);let y=l==2?[0,t[f][0].length-1]:Ou(t[f]);u._paths=u.paths(o,f,y[0],y[1]),rt!=p&&
(v.globalAlpha=rt=p)}}),S.forEach((u,f)=>{if(f>0&&u.show){let p=rt;rt!=u.alpha&&(v.globalAlpha=rt=u.alpha),u._paths!=null&&
pr(f,!1);{let y=u._paths!=null?u._paths.gaps:null,w=u.points.show(o,f,Ve,Ie,y),k=u.points.filter(o,f,w,y);(w||k)&&(u.points.
_paths=u.points.paths(o,f,Ve,Ie,k),pr(f,!0))}rt!=p&&(v.globalAlpha=rt=p),Ue("drawSeries",f)}}),i&&(v.globalAlpha=rt=1)}}
function dr(i,u){let f=u?S[i].points:S[i];f._stroke=f.stroke(o,i),f._fill=f.fill(o,i)}function pr(i,u){let f=u?S[i].points:
S[i],{stroke:p,fill:y,clip:w,flags:k,_stroke:R=f._stroke,_fill:E=f._fill,_width:C=f.width}=f._paths;C=_e(C*ue,3);let N=null,
H=C%2/2;u&&E==null&&(E=C>0?"#fff":R);let K=f.pxAlign==1&&H>0;if(K&&v.translate(H,H),!u){let ie=ut-C/2,se=vt-C/2,te=st+C,
q=At+C;N=new Path2D,N.rect(ie,se,te,q)}u?Ul(R,C,f.dash,f.cap,E,p,y,k,w):Du(i,R,C,f.dash,f.cap,E,p,y,k,N,w),K&&v.translate(
-H,-H)}function Du(i,u,f,p,y,w,k,R,E,C,N){let H=!1;E!=0&&Y.forEach((K,ie)=>{if(K.series[0]==i){let se=S[K.series[1]],te=t[K.
series[1]],q=(se._paths||Do).band;fn(q)&&(q=K.dir==1?q[0]:q[1]);let I,Se=null;se.show&&q&&Nf(te,Ve,Ie)?(Se=K.fill(o,ie)||
w,I=se._paths.clip):q=null,Ul(u,f,p,y,Se,k,R,E,C,N,I,q),H=!0}}),H||Ul(u,f,p,y,w,k,R,E,C,N)}let mr=po|Vs;function Ul(i,u,f,p,y,w,k,R,E,C,N,H){
ur(i,u,f,p,y),(E||C||H)&&(v.save(),E&&v.clip(E),C&&v.clip(C)),H?(R&mr)==mr?(v.clip(H),N&&v.clip(N),qo(y,k),Bo(i,w,u)):R&
Vs?(qo(y,k),v.clip(H),Bo(i,w,u)):R&po&&(v.save(),v.clip(H),N&&v.clip(N),qo(y,k),v.restore(),Bo(i,w,u)):(qo(y,k),Bo(i,w,u)),
(E||C||H)&&v.restore()}function Bo(i,u,f){f>0&&(u instanceof Map?u.forEach((p,y)=>{v.strokeStyle=Go=y,v.stroke(p)}):u!=null&&
i&&v.stroke(u))}function qo(i,u){u instanceof Map?u.forEach((f,p)=>{v.fillStyle=Un=p,v.fill(f)}):u!=null&&i&&v.fill(u)}function Fu(i,u,f,p){
let y=L[i],w;if(p<=0)w=[0,0];else{let k=y._space=y.space(o,i,u,f,p),R=y._incrs=y.incrs(o,i,u,f,p,k);w=tp(u,f,R,p,k)}return y.
_found=w}function Gl(i,u,f,p,y,w,k,R,E,C){let N=k%2/2;T==1&&v.translate(N,N),ur(R,k,E,C,R),v.beginPath();let H,K,ie,se,te=y+
(p==0||p==3?-w:w);f==0?(K=y,se=te):(H=y,ie=te);for(let q=0;q<i.length;q++)u[q]!=null&&(f==0?H=ie=i[q]:K=se=i[q],v.moveTo(
H,K),v.lineTo(ie,se));v.stroke(),T==1&&v.translate(-N,-N)}function Hu(i){let u=!0;return L.forEach((f,p)=>{if(!f.show)return;
let y=x[f.scale];if(y.min==null){f._show&&(u=!1,f._show=!1,Gn(!1));return}else f._show||(u=!1,f._show=!0,Gn(!1));let w=f.
side,k=w%2,{min:R,max:E}=y,[C,N]=Fu(p,R,E,k==0?Z:D);if(N==0)return;let H=y.distr==2,K=f._splits=f.splits(o,p,R,E,C,N,H),
ie=y.distr==2?K.map(I=>Lt[I]):K,se=y.distr==2?Lt[K[1]]-Lt[K[0]]:C,te=f._values=f.values(o,f.filter(o,ie,p,N,se),p,N,se);
f._rotate=w==2?f.rotate(o,te,p,N):0;let q=f._size;f._size=Mt(f.size(o,te,p,i)),q!=null&&f._size!=q&&(u=!1)}),u}function $u(i){
let u=!0;return ir.forEach((f,p)=>{let y=f(o,p,vn,i);y!=on[p]&&(u=!1),on[p]=y}),u}function Vu(){for(let i=0;i<L.length;i++){
let u=L[i];if(!u.show||!u._show)continue;let f=u.side,p=f%2,y,w,k=u.stroke(o,i),R=f==0||f==3?-1:1,[E,C]=u._found;if(u.label!=
null){let tt=u.labelGap*R,dt=He((u._lpos+tt)*ue);cr(u.labelFont[0],k,"center",f==2?"top":Ci),v.save(),p==1?(y=w=0,v.translate(
dt,He(vt+At/2)),v.rotate((f==3?-vl:vl)/2)):(y=He(ut+st/2),w=dt);let Sn=ba(u.label)?u.label(o,i,E,C):u.label;v.fillText(Sn,
y,w),v.restore()}if(C==0)continue;let N=x[u.scale],H=p==0?st:At,K=p==0?ut:vt,ie=u._splits,se=N.distr==2?ie.map(tt=>Lt[tt]):
ie,te=N.distr==2?Lt[ie[1]]-Lt[ie[0]]:E,q=u.ticks,I=u.border,Se=q.show?q.size:0,Me=He(Se*ue),Ge=He((u.alignTo==2?u._size-
Se-u.gap:u.gap)*ue),pe=u._rotate*-vl/180,Pe=M(u._pos*ue),ct=(Me+Ge)*R,et=Pe+ct;w=p==0?et:0,y=p==1?et:0;let St=u.font[0],
Ct=u.align==1?ro:u.align==2?Rs:pe>0?ro:pe<0?Rs:p==0?"center":f==3?Rs:ro,Gt=pe||p==1?"middle":f==2?"top":Ci;cr(St,k,Ct,Gt);
let ft=u.font[1]*u.lineGap,kt=ie.map(tt=>M(c(tt,N,H,K))),Ot=u._values;for(let tt=0;tt<Ot.length;tt++){let dt=Ot[tt];if(dt!=
null){p==0?y=kt[tt]:w=kt[tt],dt=""+dt;let Sn=dt.indexOf(\`
\`)==-1?[dt]:dt.split(/\\n/gm);for(let nt=0;nt<Sn.length;nt++){let Or=Sn[nt];pe?(v.save(),v.translate(y,w+nt*ft),v.rotate(
pe),v.fillText(Or,0,0),v.restore()):v.fillText(Or,y,w+nt*ft)}}}q.show&&Gl(kt,q.filter(o,se,i,C,te),p,f,Pe,Me,_e(q.width*
ue,3),q.stroke(o,i),q.dash,q.cap);let Bt=u.grid;Bt.show&&Gl(kt,Bt.filter(o,se,i,C,te),p,p==0?2:1,p==0?vt:ut,p==0?At:st,_e(
Bt.width*ue,3),Bt.stroke(o,i),Bt.dash,Bt.cap),I.show&&Gl([Pe],[1],p==0?1:0,p==0?1:2,p==1?vt:ut,p==1?At:st,_e(I.width*ue,
3),I.stroke(o,i),I.dash,I.cap)}Ue("drawAxes")}function Gn(i){S.forEach((u,f)=>{f>0&&(u._paths=null,i&&(l==1?(u.min=null,
u.max=null):u.facets.forEach(p=>{p.min=null,p.max=null})))})}let jo=!1,Bl=!1,wo=[];function Iu(){Bl=!1;for(let i=0;i<wo.
length;i++)Ue(...wo[i]);wo.length=0}function Bn(){jo||(Kf(hr),jo=!0)}function Wu(i,u=!1){jo=!0,Bl=u,i(o),hr(),u&&wo.length>
0&&queueMicrotask(Iu)}o.batch=Wu;function hr(){if(Cl&&(Cu(),Cl=!1),$n&&(Ru(),$n=!1),Wo){if(ke(g,ro,ge),ke(g,"top",Ne),ke(
g,Lo,Z),ke(g,Co,D),ke(b,ro,ge),ke(b,"top",Ne),ke(b,Lo,Z),ke(b,Co,D),ke(_,Lo,Yt),ke(_,Co,mn),h.width=He(Yt*ue),h.height=He(
mn*ue),L.forEach(({_el:i,_show:u,_size:f,_pos:p,side:y})=>{if(i!=null)if(u){let w=y===3||y===0?f:0,k=y%2==1;ke(i,k?"left":
"top",p-w),ke(i,k?"width":"height",f),ke(i,k?"top":"left",k?Ne:ge),ke(i,k?"height":"width",k?D:Z),Ns(i,An)}else ht(i,An)}),
Go=Un=Dl=Hl=$l=Vl=Il=Wl=Fl=null,rt=1,ko(!0),ge!=Hn||Ne!=hn||Z!=It||D!=_n){Gn(!1);let i=Z/It,u=D/_n;if(Ze&&!gn&&V.left>=0){
V.left*=i,V.top*=u,qn&&jt(qn,He(V.left),0,Z,D),jn&&jt(jn,0,He(V.top),Z,D);for(let f=0;f<bt.length;f++){let p=bt[f];p!=null&&
(Wn[f]*=i,zn[f]*=u,jt(p,Mt(Wn[f]),Mt(zn[f]),Z,D))}}if(be.show&&!zo&&be.left>=0&&be.width>0){be.left*=i,be.width*=i,be.top*=
u,be.height*=u;for(let f in Ql)ke(Jn,f,be[f])}Hn=ge,hn=Ne,It=Z,_n=D}Ue("setSize"),Wo=!1}Yt>0&&mn>0&&(v.clearRect(0,0,h.width,
h.height),Ue("drawClear"),G.forEach(i=>i()),Ue("draw")),be.show&&zo&&(Ko(be),zo=!1),Ze&&gn&&(bn(null,!0,!1),gn=!1),ee.show&&
ee.live&&wt&&(Yl(),wt=!1),d||(d=!0,o.status=1,Ue("ready")),vo=!1,jo=!1}o.redraw=(i,u)=>{$n=u||!1,i!==!1?sn(F,P.min,P.max):
Bn()};function ql(i,u){let f=x[i];if(f.from==null){if(qe==0){let p=f.range(o,u.min,u.max,i);u.min=p[0],u.max=p[1]}if(u.min>
u.max){let p=u.min;u.min=u.max,u.max=p}if(qe>1&&u.min!=null&&u.max!=null&&u.max-u.min<1e-16)return;i==F&&f.distr==2&&qe>
0&&(u.min=Ht(u.min,t[0]),u.max=Ht(u.max,t[0]),u.min==u.max&&u.max++),z[i]=u,Cl=!0,Bn()}}o.setScale=ql;let jl,Kl,qn,jn,_r,
gr,Kn,Yn,yr,vr,we,Ee,ln=!1,je=V.drag,We=je.x,ze=je.y;Ze&&(V.x&&(jl=Tt(yf,b)),V.y&&(Kl=Tt(vf,b)),P.ori==0?(qn=jl,jn=Kl):(qn=
Kl,jn=jl),we=V.left,Ee=V.top);let be=o.select=Ce({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Jn=be.show?Tt(
gf,be.over?b:g):null;function Ko(i,u){if(be.show){for(let f in i)be[f]=i[f],f in Ql&&ke(Jn,f,i[f]);u!==!1&&Ue("setSelect")}}
o.setSelect=Ko;function zu(i){if(S[i].show)Oe&&Ns(Te[i],An);else if(Oe&&ht(Te[i],An),Ze){let f=In?bt[0]:bt[i];f!=null&&jt(
f,-10,-10,Z,D)}}function sn(i,u,f){ql(i,{min:u,max:f})}function zt(i,u,f,p){u.focus!=null&&ju(i),u.show!=null&&S.forEach(
(y,w)=>{w>0&&(i==w||i==null)&&(y.show=u.show,zu(w),l==2?(sn(y.facets[0].scale,null,null),sn(y.facets[1].scale,null,null)):
sn(y.scale,null,null),Bn())}),f!==!1&&Ue("setSeries",i,u),p&&xo("setSeries",o,i,u)}o.setSeries=zt;function Uu(i,u){Ce(Y[i],
u)}function Gu(i,u){i.fill=ne(i.fill||null),i.dir=re(i.dir,-1),u=u??Y.length,Y.splice(u,0,i)}function Bu(i){i==null?Y.length=
0:Y.splice(i,1)}o.addBand=Gu,o.setBand=Uu,o.delBand=Bu;function qu(i,u){S[i].alpha=u,Ze&&bt[i]!=null&&(bt[i].style.opacity=
u),Oe&&Te[i]&&(Te[i].style.opacity=u)}let Jt,rn,wn,Qn={focus:!0};function ju(i){if(i!=wn){let u=i==null,f=Wt.alpha!=1;S.
forEach((p,y)=>{if(l==1||y>0){let w=u||y==0||y==i;p._focus=u?null:w,f&&qu(y,w?1:Wt.alpha)}}),wn=i,f&&Bn()}}Oe&&Vn&&Xe(Fi,
ce,i=>{V._lock||(yn(i),wn!=null&&zt(null,Qn,!0,Le.setSeries))});function Ut(i,u,f){let p=x[u];f&&(i=i/ue-(p.ori==1?Ne:ge));
let y=Z;p.ori==1&&(y=D,i=y-i),p.dir==-1&&(i=y-i);let w=p._min,k=p._max,R=i/y,E=w+(k-w)*R,C=p.distr;return C==3?uo(10,E):
C==4?Ff(E,p.asinh):C==100?p.bwd(E):E}function Ku(i,u){let f=Ut(i,F,u);return Ht(f,t[0],Ve,Ie)}o.valToIdx=i=>Ht(i,t[0]),o.
posToIdx=Ku,o.posToVal=Ut,o.valToPos=(i,u,f)=>x[u].ori==0?r(i,x[u],f?st:Z,f?ut:0):a(i,x[u],f?At:D,f?vt:0),o.setCursor=(i,u,f)=>{
we=i.left,Ee=i.top,bn(null,u,f)};function wr(i,u){ke(Jn,ro,be.left=i),ke(Jn,Lo,be.width=u)}function br(i,u){ke(Jn,"top",
be.top=i),ke(Jn,Co,be.height=u)}let bo=P.ori==0?wr:br,So=P.ori==1?wr:br;function Yu(){if(Oe&&ee.live)for(let i=l==2?1:0;i<
S.length;i++){if(i==0&&yt)continue;let u=ee.values[i],f=0;for(let p in u)Vt[i][f++].firstChild.nodeValue=u[p]}}function Yl(i,u){
if(i!=null&&(i.idxs?i.idxs.forEach((f,p)=>{de[p]=f}):If(i.idx)||de.fill(i.idx),ee.idx=de[0]),Oe&&ee.live){for(let f=0;f<
S.length;f++)(f>0||l==1&&!yt)&&Ju(f,de[f]);Yu()}wt=!1,u!==!1&&Ue("setLegend")}o.setLegend=Yl;function Ju(i,u){let f=S[i],
p=i==0&&B==2?Lt:t[i],y;yt?y=f.values(o,i,u)??nn:(y=f.value(o,u==null?null:p[u],i,u),y=y==null?nn:{_:y}),ee.values[i]=y}function bn(i,u,f){
yr=we,vr=Ee,[we,Ee]=V.move(o,we,Ee),V.left=we,V.top=Ee,Ze&&(qn&&jt(qn,He(we),0,Z,D),jn&&jt(jn,0,He(Ee),Z,D));let p,y=Ve>
Ie;Jt=he,rn=null;let w=P.ori==0?Z:D,k=P.ori==1?Z:D;if(we<0||qe==0||y){p=V.idx=null;for(let R=0;R<S.length;R++){let E=bt[R];
E!=null&&jt(E,-10,-10,Z,D)}Vn&&zt(null,Qn,!0,i==null&&Le.setSeries),ee.live&&(de.fill(p),wt=!0)}else{let R,E,C;l==1&&(R=
P.ori==0?we:Ee,E=Ut(R,F),p=V.idx=Ht(E,t[0],Ve,Ie),C=O(t[0][p],P,w,0));let N=-10,H=-10,K=0,ie=0,se=!0,te="",q="";for(let I=l==
2?1:0;I<S.length;I++){let Se=S[I],Me=de[I],Ge=Me==null?null:l==1?t[I][Me]:t[I][1][Me],pe=V.dataIdx(o,I,p,E),Pe=pe==null?
null:l==1?t[I][pe]:t[I][1][pe];if(wt=wt||Pe!=Ge||pe!=Me,de[I]=pe,I>0&&Se.show){let ct=pe==null?-10:pe==p?C:O(l==1?t[0][pe]:
t[I][0][pe],P,w,0),et=Pe==null?-10:j(Pe,l==1?x[Se.scale]:x[Se.facets[1].scale],k,0);if(Vn&&Pe!=null){let St=P.ori==1?we:
Ee,Ct=$e(Wt.dist(o,I,pe,et,St));if(Ct<Jt){let Gt=Wt.bias;if(Gt!=0){let ft=Ut(St,Se.scale),kt=Pe>=0?1:-1,Ot=ft>=0?1:-1;Ot==
kt&&(Ot==1?Gt==1?Pe>=ft:Pe<=ft:Gt==1?Pe<=ft:Pe>=ft)&&(Jt=Ct,rn=I)}else Jt=Ct,rn=I}}if(wt||In){let St,Ct;P.ori==0?(St=ct,
Ct=et):(St=et,Ct=ct);let Gt,ft,kt,Ot,Bt,tt,dt=!0,Sn=Je.bbox;if(Sn!=null){dt=!1;let nt=Sn(o,I);kt=nt.left,Ot=nt.top,Gt=nt.
width,ft=nt.height}else kt=St,Ot=Ct,Gt=ft=Je.size(o,I);if(tt=Je.fill(o,I),Bt=Je.stroke(o,I),In)I==rn&&Jt<=Wt.prox&&(N=kt,
H=Ot,K=Gt,ie=ft,se=dt,te=tt,q=Bt);else{let nt=bt[I];nt!=null&&(Wn[I]=kt,zn[I]=Ot,Ui(nt,Gt,ft,dt),Wi(nt,tt,Bt),jt(nt,Mt(kt),
Mt(Ot),Z,D))}}}}if(In){let I=Wt.prox,Se=wn==null?Jt<=I:Jt>I||rn!=wn;if(wt||Se){let Me=bt[0];Me!=null&&(Wn[0]=N,zn[0]=H,Ui(
Me,K,ie,se),Wi(Me,te,q),jt(Me,Mt(N),Mt(H),Z,D))}}}if(be.show&&ln)if(i!=null){let[R,E]=Le.scales,[C,N]=Le.match,[H,K]=i.cursor.
sync.scales,ie=i.cursor.drag;if(We=ie._x,ze=ie._y,We||ze){let{left:se,top:te,width:q,height:I}=i.select,Se=i.scales[H].ori,
Me=i.posToVal,Ge,pe,Pe,ct,et,St=R!=null&&C(R,H),Ct=E!=null&&N(E,K);St&&We?(Se==0?(Ge=se,pe=q):(Ge=te,pe=I),Pe=x[R],ct=O(
Me(Ge,H),Pe,w,0),et=O(Me(Ge+pe,H),Pe,w,0),bo($t(ct,et),$e(et-ct))):bo(0,w),Ct&&ze?(Se==1?(Ge=se,pe=q):(Ge=te,pe=I),Pe=x[E],
ct=j(Me(Ge,K),Pe,k,0),et=j(Me(Ge+pe,K),Pe,k,0),So($t(ct,et),$e(et-ct))):So(0,k)}else Zl()}else{let R=$e(yr-_r),E=$e(vr-gr);
if(P.ori==1){let K=R;R=E,E=K}We=je.x&&R>=je.dist,ze=je.y&&E>=je.dist;let C=je.uni;C!=null?We&&ze&&(We=R>=C,ze=E>=C,!We&&
!ze&&(E>R?ze=!0:We=!0)):je.x&&je.y&&(We||ze)&&(We=ze=!0);let N,H;We&&(P.ori==0?(N=Kn,H=we):(N=Yn,H=Ee),bo($t(N,H),$e(H-N)),
ze||So(0,k)),ze&&(P.ori==1?(N=Kn,H=we):(N=Yn,H=Ee),So($t(N,H),$e(H-N)),We||bo(0,w)),!We&&!ze&&(bo(0,0),So(0,0))}if(je._x=
We,je._y=ze,i==null){if(f){if(Cr!=null){let[R,E]=Le.scales;Le.values[0]=R!=null?Ut(P.ori==0?we:Ee,R):null,Le.values[1]=E!=
null?Ut(P.ori==1?we:Ee,E):null}xo(Es,o,we,Ee,Z,D,p)}if(Vn){let R=f&&Le.setSeries,E=Wt.prox;wn==null?Jt<=E&&zt(rn,Qn,!0,R):
Jt>E?zt(null,Qn,!0,R):rn!=wn&&zt(rn,Qn,!0,R)}}wt&&(ee.idx=p,Yl()),u!==!1&&Ue("setCursor")}let an=null;Object.defineProperty(
o,"rect",{get(){return an==null&&ko(!1),an}});function ko(i=!1){i?an=null:(an=b.getBoundingClientRect(),Ue("syncRect",an))}
function Sr(i,u,f,p,y,w,k){V._lock||ln&&i!=null&&i.movementX==0&&i.movementY==0||(Jl(i,u,f,p,y,w,k,!1,i!=null),i!=null?bn(
null,!0,!0):bn(u,!0,!1))}function Jl(i,u,f,p,y,w,k,R,E){if(an==null&&ko(!1),yn(i),i!=null)f=i.clientX-an.left,p=i.clientY-
an.top;else{if(f<0||p<0){we=-10,Ee=-10;return}let[C,N]=Le.scales,H=u.cursor.sync,[K,ie]=H.values,[se,te]=H.scales,[q,I]=Le.
match,Se=u.axes[0].side%2==1,Me=P.ori==0?Z:D,Ge=P.ori==1?Z:D,pe=Se?w:y,Pe=Se?y:w,ct=Se?p:f,et=Se?f:p;if(se!=null?f=q(C,se)?
c(K,x[C],Me,0):-10:f=Me*(ct/pe),te!=null?p=I(N,te)?c(ie,x[N],Ge,0):-10:p=Ge*(et/Pe),P.ori==1){let St=f;f=p,p=St}}E&&(u==
null||u.cursor.event.type==Es)&&((f<=1||f>=Z-1)&&(f=Mn(f,Z)),(p<=1||p>=D-1)&&(p=Mn(p,D))),R?(_r=f,gr=p,[Kn,Yn]=V.move(o,
f,p)):(we=f,Ee=p)}let Ql={width:0,height:0,left:0,top:0};function Zl(){Ko(Ql,!1)}let kr,xr,Rr,Er;function Tr(i,u,f,p,y,w,k){
ln=!0,We=ze=je._x=je._y=!1,Jl(i,u,f,p,y,w,k,!0,!1),i!=null&&(Xe(Ts,Cs,Mr,!1),xo(Ni,o,Kn,Yn,Z,D,null));let{left:R,top:E,width:C,
height:N}=be;kr=R,xr=E,Rr=C,Er=N}function Mr(i,u,f,p,y,w,k){ln=je._x=je._y=!1,Jl(i,u,f,p,y,w,k,!1,!0);let{left:R,top:E,width:C,
height:N}=be,H=C>0||N>0,K=kr!=R||xr!=E||Rr!=C||Er!=N;if(H&&K&&Ko(be),je.setScale&&H&&K){let ie=R,se=C,te=E,q=N;if(P.ori==
1&&(ie=E,se=N,te=R,q=C),We&&sn(F,Ut(ie,F),Ut(ie+se,F)),ze)for(let I in x){let Se=x[I];I!=F&&Se.from==null&&Se.min!=he&&sn(
I,Ut(te+q,I),Ut(te,I))}Zl()}else V.lock&&(V._lock=!V._lock,bn(u,!0,i!=null));i!=null&&(Fn(Ts,Cs),xo(Ts,o,we,Ee,Z,D,null))}
function Qu(i,u,f,p,y,w,k){if(V._lock)return;yn(i);let R=ln;if(ln){let E=!0,C=!0,N=10,H,K;P.ori==0?(H=We,K=ze):(H=ze,K=We),
H&&K&&(E=we<=N||we>=Z-N,C=Ee<=N||Ee>=D-N),H&&E&&(we=we<Kn?0:Z),K&&C&&(Ee=Ee<Yn?0:D),bn(null,!0,!0),ln=!1}we=-10,Ee=-10,de.
fill(null),bn(null,!0,!0),R&&(ln=R)}function Pr(i,u,f,p,y,w,k){V._lock||(yn(i),Nl(),Zl(),i!=null&&xo(Hi,o,we,Ee,Z,D,null))}
function Ar(){L.forEach(np),Ol(o.width,o.height,!0)}Ln(wl,ao,Ar);let Zn={};Zn.mousedown=Tr,Zn.mousemove=Sr,Zn.mouseup=Mr,
Zn.dblclick=Pr,Zn.setSeries=(i,u,f,p)=>{let y=Le.match[2];f=y(o,u,f),f!=-1&&zt(f,p,!0,!1)},Ze&&(Xe(Ni,b,Tr),Xe(Es,b,Sr),
Xe(Di,b,i=>{yn(i),ko(!1)}),Xe(Fi,b,Qu),Xe(Hi,b,Pr),Is.add(o),o.syncRect=ko);let Yo=o.hooks=e.hooks||{};function Ue(i,u,f){
Bl?wo.push([i,u,f]):i in Yo&&Yo[i].forEach(p=>{p.call(null,o,u,f)})}(e.plugins||[]).forEach(i=>{for(let u in i.hooks)Yo[u]=
(Yo[u]||[]).concat(i.hooks[u])});let Lr=(i,u,f)=>f,Le=Ce({key:null,setSeries:!1,filters:{pub:Ki,sub:Ki},scales:[F,S[1]?S[1].
scale:null],match:[Yi,Yi,Lr],values:[null,null]},V.sync);Le.match.length==2&&Le.match.push(Lr),V.sync=Le;let Cr=Le.key,Xl=Ba(
Cr);function xo(i,u,f,p,y,w,k){Le.filters.pub(i,u,f,p,y,w,k)&&Xl.pub(i,u,f,p,y,w,k)}Xl.sub(o);function Zu(i,u,f,p,y,w,k){
Le.filters.sub(i,u,f,p,y,w,k)&&Zn[i](null,u,f,p,y,w,k)}o.pub=Zu;function Xu(){Xl.unsub(o),Is.delete(o),pn.clear(),Ds(wl,
ao,Ar),m.remove(),ce?.remove(),Ue("destroy")}o.destroy=Xu;function es(){Ue("init",e,t),ar(t||e.data,!1),z[F]?ql(F,z[F]):
Nl(),zo=be.show&&(be.width>0||be.height>0),gn=wt=!0,Ol(e.width,e.height)}return S.forEach(rr),L.forEach(Lu),n?n instanceof
HTMLElement?(n.appendChild(m),es()):n(o,es):es(),o}Ye.assign=Ce;Ye.fmtNum=js;Ye.rangeNum=bl;Ye.rangeLog=xl;Ye.rangeAsinh=
Bs;Ye.orient=On;Ye.pxRatio=ue;Ye.join=jf;Ye.fmtDate=Ys,Ye.tzDate=ld;Ye.sync=Ba;{Ye.addGap=Id,Ye.clipGaps=Tl;let e=Ye.paths=
{points:Qa};e.linear=Xa,e.stepped=Ud,e.bars=Gd,e.spline=qd}var Ho={NodeJoined:{symbol:"+",color:"--ok"},NodeLeft:{symbol:"−",color:"--warning"},NodeDied:{symbol:"×",color:"--cr\\
itical"}},op=5e3,lp=6,sp=[],ou=()=>ve("happened",{kinds:Object.keys(Ho).join()},op).data?.events??sp,$o=e=>getComputedStyle(
document.documentElement).getPropertyValue(e),lu=(e,t)=>{let{bbox:{height:n,left:o,top:l,width:r},ctx:a}=e;a.save(),a.setLineDash(
[3*devicePixelRatio]),Object.assign(a,{lineWidth:devicePixelRatio,textAlign:"center",textBaseline:"bottom"});for(let{atMs:c,
kind:d}of t){let m=Math.min(e.valToPos(c/1e3,"x",!0),o+r);m<o||(a.strokeStyle=a.fillStyle=$o(Ho[d].color),a.stroke(new Path2D(
\`M\${m} \${l}v\${n}\`)),a.fillText(Ho[d].symbol,m,l))}a.restore()},su=({fromMs:e,marks:t})=>s("p",{class:"hint marks",children:t.
filter(({atMs:n})=>n>=e).slice(0,lp).toReversed().map(({atMs:n,kind:o,text:l})=>s("span",{children:[s("b",{style:{color:\`\\
var(\${Ho[o].color})\`},children:Ho[o].symbol})," ",Rt(n)," ",l]},\`\${n} \${l}\`))});var iu=130,rp=62,ip=1,ap="12px system-ui, sans-serif",up=Array.from({length:50},(e,t)=>2**t),ru=e=>({font:ap,stroke:()=>$o(
"--faint"),grid:{stroke:()=>$o("--grid"),width:1},ticks:{show:!1},values:(t,n)=>n.map(o=>e(o,n[1]-n[0]))}),cp=(e,t,n,o,l)=>({
width:n,height:iu,padding:[null,30,null,null],legend:{show:!1},cursor:{sync:{key:"time"},drag:{x:!1,y:!1},y:!1},scales:{
y:{range:(r,a,c)=>[0,Math.max(c??0,ip)*1.1]}},axes:[{...ru((r,a)=>(a<60?Rt:ri)(r*1e3)),space:62,size:26},{...ru(t),space:35,
size:rp,...t===Xn?{incrs:up}:{}}],series:[{},...e.map(({color:r,label:a})=>({label:a,stroke:()=>$o(r),width:1.5,points:{
show:!1}}))],hooks:{draw:[r=>lu(r,l.current)],setCursor:[({cursor:r})=>o(r.idx??null)]}}),fp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:iu}));n.observe(t);let o=matchMedia("(prefers-color-scheme: dark)"),l=()=>e.redraw();
return o.addEventListener("change",l),()=>{n.disconnect(),o.removeEventListener("change",l),e.destroy()}},dp=e=>e.findLast(
t=>t!==null)??null,en=({everyMs:e,format:t,fromMs:n,isOutdated:o,lines:l,marks:r,title:a})=>{let c=xt(r);c.current=r;let d=xt(
null),m=xt(null),[h,v]=De(null),_=ni(),g=En(()=>[l[0].values.map((M,A)=>(n+A*e)/1e3),...l.map(({values:M})=>[...M])],[n,
e,...l.map(({values:T})=>T)]);mt(()=>{let T=cp(l,t,d.current.clientWidth,v,c);return m.current=new Ye(T,g,d.current),fp(
m.current,d.current)},[]),mt(()=>m.current?.setData(g),[g,r]);let b=T=>h!==null?T[h]:o?null:dp(T);return s("figure",{class:"\\
chart","aria-labelledby":_,children:[s("figcaption",{id:_,children:[s("strong",{children:a}),l.map(({color:T,label:M,values:A})=>s(
"span",{class:\`legend \${T.slice(2)}\`,children:[M," ",s("b",{children:t(b(A))})]},M)),h===null?null:s("time",{children:Rt(
n+h*e)})]}),s("div",{ref:d,"aria-hidden":"true"})]})},Vo={width:100,height:20},au=({values:e})=>{let t=e.slice(hl([e])),
n=Math.max(.001,...t.map(l=>l??0)),o=t.flatMap((l,r)=>l===null?[]:[\`\${(r/Math.max(1,t.length-1)*Vo.width).toFixed(1)},\${(Vo.
height-1-l/n*(Vo.height-2)).toFixed(1)}\`]);return s("svg",{class:"spark",viewBox:\`0 0 \${Vo.width} \${Vo.height}\`,preserveAspectRatio:"\\
none","aria-hidden":"true",children:s("polyline",{points:o.join(" ")})})};var pp=({overview:{everyMs:e,fromMs:t},series:n})=>{let o=hl(Object.values(n));return{times:{everyMs:e,fromMs:t+o*e},series:oo(
n,l=>l.slice(o))}},Ll=e=>{let{series:t,times:n}=En(()=>pp(e),[e.series]),o={...n,marks:ou(),isOutdated:e.isOutdated===!0};
return s("div",{class:"charts",children:[s(en,{...o,title:"Calls per second",format:Ae,lines:[{label:"handled",values:t.
calls,color:"--line-1"},{label:"failed",values:t.errors,color:"--line-2"}]}),s(en,{...o,title:"Host latency",format:Be,lines:[
{label:"p50",values:t.p50,color:"--line-1"},{label:"p99",values:t.p99,color:"--line-2"}]}),s(en,{...o,title:"Event loop",
format:Be,lines:[{label:"blocked for",values:t.lag,color:"--line-1"}]}),s(en,{...o,title:"Processes",format:Ae,lines:[{label:"\\
running",values:t.processes,color:"--line-1"}]}),s(en,{...o,title:"Moves per second",format:Ae,lines:[{label:"processes",
values:t.moves,color:"--line-1"}]}),s(en,{...o,title:"Memory",format:Xn,lines:[{label:"used",values:t.memory,color:"--li\\
ne-1"}]}),t.roomConnections.every(l=>l===null)?null:s($,{children:[s(en,{...o,title:"Room connections",format:Ae,lines:[
{label:"open",values:t.roomConnections,color:"--line-1"}]}),s(en,{...o,title:"Room events per second",format:Ae,lines:[{
label:"stored",values:t.roomEvents,color:"--line-1"}]})]}),s(su,{...o}),s("p",{class:"hint",children:"Latency is measure\\
d on the node that hosts the process: mailbox, handler and commit, without the network to the caller."})]})};var mp=3e3,hp=async e=>{let t=(await(await Qt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{duties:n,error:o,left:l,stays:r}=JSON.parse(t.at(-1));if(o!==void 0)throw new Error(o);let a=n.filter(({isPassing:d})=>d).
map(({detail:d,sworm:m})=>\`\${m}: \${d}\`);if(l===0&&a.length>0)throw new Error(\`Other nodes still rely on this one. \${a.join(
"; ")}\`);if(l===0)return;let c=r.map(({detail:d,name:m})=>\`\${m}: \${d}\`).join("; ");throw new Error(\`\${me(l,"process","pr\\
ocesses")} could not be moved. \${c}\`)},_p=({busiest:e,times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s(
"p",{class:"empty",children:"No process of this node has had calls lately"}):s("ul",{class:"list",children:[e.map(({name:o,
sworm:l,waiting:r})=>s("li",{children:[s(Nt,{name:o,sworm:l})," ",s("span",{children:[me(r,"message")," waiting"]})]},\`\${l}\\
/\${o}\`)),n.map(({calls:o,mostly:l,ms:r,name:a="",sworm:c})=>s("li",{children:[s(Nt,{name:a,sworm:c})," ",s("span",{children:[
Be(r)," per call, mostly ",Po[l],"; ",me(o,"call")]})]},\`\${c}/\${a}/slow\`))]})},uu=({id:e,minutes:t,overview:n})=>{let o=ve(
"nodes",{},mp),l=lo(n).find(({node:_})=>_.node===e);if(l===void 0)return s("p",{class:"empty",children:["The cluster has\\
 no node “",e,"”"]});let{isReporting:r,level:a,node:c,status:d}=l,m=c.status!=="alive",h=o.data?.find(({node:_})=>_===
e),v=h===void 0||"error"in h?void 0:h.webConnections;return s($,{children:[s("section",{"aria-labelledby":"node",children:[
s("header",{children:[s("h2",{id:"node",children:e}),s(Dt,{level:a,children:d}),s("a",{href:J(["processes"],{node:e}),children:me(
c.names,"process","processes")}),v===void 0?null:s("span",{children:me(v,"web connection")}),s(so,{minutes:t})]}),c.isSilent&&
!m?s("p",{class:"hint",children:"It does not respond"}):null,s(cn,{nodes:n.partial.filter(_=>_===e),what:"measurements"}),
s(Ll,{overview:n,series:c.series,isOutdated:!r})]}),s("section",{"aria-labelledby":"slow-messages",children:[s("h2",{id:"\\
slow-messages",children:"Messages on this node"}),s(xs,{minutes:t,node:e})]}),s("section",{"aria-labelledby":"slow-proce\\
sses",children:[s("h2",{id:"slow-processes",children:"Busiest processes"}),s(Fe,{live:o,children:_=>{let g=_.find(({node:b})=>b===
e);return g===void 0||"error"in g?s("p",{class:"empty",children:g?.error??"The node sends no data"}):s(_p,{...g})}})]}),
s("section",{"aria-labelledby":"maintenance",children:[s("h2",{id:"maintenance",children:"Maintenance"}),s("div",{class:"\\
actions",children:[s(qt,{label:c.cordoned?"Uncordon":"Cordon",question:c.cordoned?\`Give \${e} processes again?\`:\`Give \${e}\\
 no new processes? Those that it has stay.\`,act:async()=>{await Qt(c.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:m}),
s(qt,{label:"Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>hp(
e),disabled:m})]})]})]})};var gp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,render:({node:e})=>s(it,{...e})},{id:"status",label:"\\
Status",isText:!0,value:({status:e})=>e,render:({level:e,status:t})=>s(Dt,{level:e,children:t})},{id:"calls",label:"Call\\
s/s",value:({recent:e})=>e.calls,render:({isReporting:e,node:t,recent:n})=>s($,{children:[e?s(au,{values:t.series.calls}):
null," ",Ae(n.calls)]})},{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,render:({recent:e})=>Ae(e.
errors)},{id:"p50",label:"p50",isMinor:!0,value:({recent:e})=>e.p50,render:({recent:e})=>Be(e.p50)},{id:"p99",label:"p99",
isMinor:!0,value:({recent:e})=>e.p99,render:({recent:e})=>Be(e.p99)},{id:"processes",label:"Processes",value:({node:e})=>e.
names,render:({node:e})=>Ae(e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,render:({recent:e})=>Xn(
e.memory)}],yp=15e3,vp=()=>{let{data:e=[]}=ve("sworms",{},yp),t=e.reduce((n,{asleep:o=0})=>n+o,0);return t===0?null:s("p",
{class:"hint",children:[me(t,"process is","processes are")," asleep, and not counted below."," ",s("a",{href:J(["process\\
es"]),children:"List the processes"})]})},cu=({minutes:e,overview:t})=>s($,{children:[s("section",{"aria-labelledby":"cl\\
uster",children:[s("header",{children:[s("h2",{id:"cluster",children:"Cluster"}),s(so,{minutes:e})]}),s(vp,{}),s(cn,{nodes:t.
partial,what:"measurements"}),s(Ll,{overview:t,series:t.cluster})]}),s("section",{"aria-labelledby":"nodes",children:[s(
"header",{children:[s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"hint",children:"Typical values of the last minut\\
e"})]}),s(no,{caption:"Nodes, with typical values of the last minute",columns:gp,rows:lo(t),keyOf:({node:n})=>n.node,empty:"\\
No nodes"})]})]});var wp=1e4,fu=({unreadable:e,value:t})=>s($,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(pl,{text:dl(t)})]}),bp=({collection:e,collections:t,entries:n,hasMore:o})=>{let{path:l,query:r}=ye(),a=JSON.
stringify(n.at(-1)?.key);return s($,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(c=>s("a",{href:J(l,{collection:c}),"aria-current":c===e?"true":void 0,children:c},c))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:c,...d})=>s("div",
{children:[s("dt",{children:c}),s("dd",{children:s(fu,{...d})})]},JSON.stringify(c)))}),s("p",{class:"pages",children:[s(
"span",{children:r.after===void 0?null:s("a",{href:J(l,{collection:e}),children:"First page"})}),o?s("a",{href:J(l,{collection:e,
after:a}),children:"Next page"}):null]})]})},du=({hasViews:e,name:t,sworm:n})=>{let{after:o,collection:l}=ye().query,a=ve(
"contents",{sworm:n,name:t,collection:l,after:o},wp);return e&&a.data!==void 0&&"whyNot"in a.data?null:s($,{children:[s(
"h3",{children:"Stored state"}),s(Fe,{live:a,children:c=>"whyNot"in c?s("p",{class:"hint sentence",children:c.whyNot}):s(
$,{children:[s(fu,{value:c.state,unreadable:c.unreadable}),c.collection===void 0?null:s(bp,{...c})]})})]})};var Sp=({ageMs:e,message:t,name:n,sworm:o,why:l})=>s("li",{children:[s("strong",{children:t})," to ",s(Nt,{sworm:o,name:n}),
" ",s("span",{class:"hint",children:["in ",o,", for ",Be(e)]}),s("div",{children:l})]}),pu=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),mu=({firstSenders:e,oldest:t,pending:n,senders:o})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:me(n,"pending send")}),s("ol",{class:"list",children:[t.
map((l,r)=>s(Sp,{...l},r)),s(pu,{count:n-t.length})]})]}),o===0?null:s("div",{children:[s("h3",{children:[me(o,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:l,sworm:r},a)=>s("li",{children:[s(Nt,{sworm:r,name:l})," ",
s("span",{class:"hint",children:["in ",r]})]},a)),s(pu,{count:o-e.length})]})]})]});var kp=2e3,xp={down:"critical",waiting:"warning",moving:"warning","not registered":"unknown"},tn=({children:e,label:t})=>s(
"div",{children:[s("dt",{children:t}),s("dd",{children:e})]}),Rp=(e,t=[])=>{let n=new Map;for(let{message:l}of t)n.set(l,
(n.get(l)??0)+1);let o=[...n].map(([l,r])=>r===1?l:\`\${r} × \${l}\`);return t.length<e&&o.push("…"),e===0?"empty":\`\${me(
e,"message")}: \${o.join(", ")}\`},Ep=({report:e})=>{let{aliases:t=[],aliveSince:n,groups:o=[],holder:l,keptBy:r,mailbox:a,
metadata:c,timers:d=[],type:m,waiting:h}=e;return s("dl",{class:"facts",children:[m===void 0?null:s(tn,{label:"Type",children:m}),
h===void 0?null:s(tn,{label:"Mailbox",children:Rp(h,a)}),n===void 0?null:s(tn,{label:"State kept since",children:s(Qe,{ms:n})}),
r.length===0?null:s(tn,{label:"Copies of its state",children:r.join(", ")}),t.length===0?null:s(tn,{label:"Other names",
children:t.join(", ")}),o.length===0?null:s(tn,{label:"Groups",children:o.join(", ")}),d.length===0?null:s(tn,{label:"Ti\\
mers",children:d.map(({atMs:v,everyMs:_,id:g,message:b})=>s("div",{children:[b," ",_===void 0?s($,{children:["at ",s(Qe,
{ms:v})]}):\`every \${Be(_)}\`]},g))}),c==null?null:s(tn,{label:"Metadata",children:s("pre",{children:JSON.stringify(c,null,
2)})}),l===void 0?null:s(tn,{label:"Epoch",children:l.epoch})]})},Tp=({name:e,sworm:t,view:n})=>s(Fe,{live:ci({sworm:t,name:e,
view:n}),children:o=>s("pre",{children:JSON.stringify(o,null,2)})}),Mp=({home:e,isRebalanced:t,name:n,sworm:o},l)=>\`Move\\
 \${n} to \${l}?\${t&&l!==e?\` It stays there until the hosts of \${o} or their labels change.\`:""}\`,Pp={"keeps state":"It co\\
ntinues as after a crash, and loses no state.","erases state":"This erases its state, apart from what a snapshot has sav\\
ed.",deletes:"It is temporary, so this deletes it and its state.",unknown:"Its node has not said whether this erases its\\
 state."},Ap=({onDone:e,...t})=>{let{candidates:n,holder:o,name:l,restart:r,status:a,sworm:c}=t,d=a!=="adopted",m=n.map(
({node:b})=>b).filter(b=>b!==o?.node).sort(to),[h,v]=De(""),_=m.includes(h)?h:m[0],g=(b,T={})=>async()=>{await Qt(b,{body:{
sworm:c,name:l,...T}}),e()};return s("div",{class:"actions",children:[_===void 0||!d?null:s($,{children:[s("label",{children:[
"Move to"," ",s("select",{value:_,onChange:({currentTarget:{value:b}})=>v(b),children:m.map(b=>s("option",{value:b,children:b},
b))})]}),s(qt,{label:"Move",question:Mp(t,_),act:g("move",{node:_})})]}),s(qt,{label:"Restart",question:\`Restart \${l}? \${Pp[r??
"unknown"]}\`,act:g("restart"),isDangerous:r!=="keeps state",disabled:!d}),s(qt,{label:"End",question:\`End \${l} for good?\\
 Its state is deleted, and its name becomes free.\`,act:g("end"),isDangerous:!0})]})},hu=({name:e,sworm:t})=>{let[n,o]=De(
0),l=ve("why",{sworm:t,name:e},kp,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("\\
h2",{id:"process",children:e}),s("span",{class:"hint",children:["in ",t]})]}),s(Fe,{live:l,children:r=>s($,{children:[s(
"p",{class:"place",children:[s(Dt,{level:xp[r.status]??"ok",children:r.status})," ",r.holder===void 0?null:s($,{children:[
"on ",s(it,{node:r.holder.node})]}),r.status!=="moving"||r.pendingMove===void 0?null:s($,{children:[", moves to ",s(it,{
node:r.pendingMove})]})]}),s("p",{children:[s("strong",{children:"Why there?"})," ",r.why]}),r.holder===void 0?null:s(Ap,
{...r,name:e,sworm:t,onDone:()=>o(a=>a+1)}),r.sends===void 0?null:s(mu,{...r.sends}),s("div",{class:"columns",children:[
s("div",{hidden:r.history.length===0,children:[s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:r.
history.toReversed().map(({atMs:a,what:c})=>s("li",{children:[s(Qe,{ms:a})," ",s("span",{children:c})]},\`\${a} \${c}\`))})]}),
s("div",{children:[s("h3",{children:"Details"}),s(Ep,{report:r})]})]}),r.views?.map(a=>s("div",{children:[s("h3",{children:[
"View “",a,"”"]}),s(Tp,{name:e,sworm:t,view:a})]},a)),s(du,{name:e,sworm:t,hasViews:(r.views?.length??0)>0})]})})]})};var nr=5e3,_u=100,Lp=1e3,gu="results",yu=()=>[...document.querySelectorAll(\`#\${gu} a.name\`)],or=({node:e="",sworm:t="",text:n=""})=>({
text:n,sworm:t,node:e}),vu=()=>{let{path:[e],query:t}=ye(),n=xt(null),o=e==="processes";mt(()=>{let a=c=>{let d=/INPUT|SELECT|TEXTAREA/.
test(document.activeElement?.tagName??"");c.key!=="/"||d||c.ctrlKey||c.metaKey||(c.preventDefault(),n.current.select())};
return document.addEventListener("keydown",a),()=>document.removeEventListener("keydown",a)},[]);let l=a=>Et(J(["process\\
es"],{...o&&or(t),text:a}),o),r=a=>{a.key==="ArrowDown"&&(a.preventDefault(),yu()[0]?.focus())};return s("form",{role:"s\\
earch",onSubmit:a=>{a.preventDefault(),o&&Et(J(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search",
"aria-label":"Find a process",placeholder:"Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:o?t.text??"":"",
onInput:({currentTarget:{value:a}})=>l(a),onKeyDown:r})})},Cp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;
e.preventDefault();let n=yu(),o=n.indexOf(document.activeElement)+t;o<0?document.querySelector("[role=search] input").focus():
n[o]?.focus()},wu=({cursor:e,next:t,sworm:n})=>{let{query:o}=ye(),l=or(o),r=J(["processes"],{...l,sworm:n??l.sworm,[e]:t});
return s("p",{class:"pages",children:[o[e]===void 0?null:s("a",{href:J(["processes"],l),children:"First page"}),t===void 0?
null:s("a",{href:r,children:"Next page"})]})},Op=({after:e,sworm:t,text:n})=>{let o=ve("stored",{sworm:t,prefix:n,after:e,
limit:_u},nr),l=o.data?.names.filter(({isAsleep:r})=>r)??[];return o.error!==void 0?s("p",{class:"error",children:["The \\
store of ",t,": ",o.error]}):l.length===0&&e===void 0&&o.data?.next===void 0?null:s($,{children:[s("h3",{children:["Asle\\
ep in ",t]}),l.length===0?s("p",{class:"empty",children:"All stored processes of this page are awake"}):null,s("ol",{class:"\\
list",children:l.map(({name:r})=>s("li",{children:s(Nt,{class:"name",name:r,sworm:t})},r))}),s(wu,{cursor:"asleepAfter",
next:o.data?.next,sworm:t})]})},Np=({isPartial:e,matches:t,names:n,next:o})=>s($,{children:[s("p",{class:"hint",role:"st\\
atus",children:[t===0?"No process in memory has such a name":me(t,"process","processes"),t===Lp?" or more":"",t>n.length?
\`, of which this page shows \${n.length}\`:"",e?". There are too many names to search all of them: type the whole name":""]}),
s("table",{children:[s("caption",{class:"unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"\\
col",children:"Name"}),s("th",{scope:"col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"S\\
worm"}),s("th",{scope:"col",children:"Node"})]})}),s("tbody",{id:gu,onKeyDown:Cp,children:n.map(({name:l,node:r,sworm:a,
type:c})=>s("tr",{children:[s("td",{children:s(Nt,{class:"name",name:l,sworm:a})}),s("td",{class:"minor",children:c}),s(
"td",{class:"minor",children:a}),s("td",{children:r===void 0?s(Dt,{level:"warning",children:"waiting"}):s(it,{node:r})})]},
JSON.stringify([a,l])))})]}),s(wu,{cursor:"after",next:o})]}),Dp=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n}\\
 (\${t} in memory, \${e} asleep)\`,bu=()=>{let{query:e}=ye(),t=or(e),{node:n,sworm:o}=t,l=t.text.trim(),r={...t,text:l,after:e.
after,limit:_u},a=ve("find",r,nr),{data:c=[]}=ve("sworms",{},nr),d=c.filter(h=>n===""&&h.isStored&&(o===""||h.sworm===o));
mt(()=>{if(e.open===void 0||a.isStale||a.data===void 0)return;let[h]=a.data.names;Et(J(["processes"],t),!0),h!==void 0&&
Et(eo(h.sworm,h.name))},[e.open,a.data]);let m=h=>Et(J(["processes"],{...t,sworm:h}),!0);return s("section",{"aria-label\\
ledby":"processes",children:[s("header",{children:[s("h2",{id:"processes",children:n===""?"Processes":\`Processes on \${n}\`}),
s("label",{children:["in"," ",s("select",{value:o,onChange:({currentTarget:{value:h}})=>m(h),children:[s("option",{value:"",
children:"all sworms"}),c.map(h=>s("option",{value:h.sworm,children:Dp(h)},h.sworm))]})]})]}),s(Fe,{live:a,children:h=>s(
Np,{...h})}),d.map(({sworm:h})=>s(Op,{sworm:h,text:l,after:e.asleepAfter},h))]})};var Fp=3e3,Su={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},ku={node:"",
process:"processes",execution:"workflows"},Hp=(e,{data:t})=>{let[n="",o="",l=""]=e.path,r=ks(e);return n==="messages"?s(
Ai,{minutes:r}):n==="processes"?s(bu,{}):n==="process"?s(hu,{sworm:o,name:l},\`\${o}/\${l}\`):n==="workflows"?s(bi,{chosen:o}):
n==="execution"?s(ki,{workflow:o,id:l},\`\${o}/\${l}\`):n==="events"?s(di,{}):t===void 0?null:n==="node"?s(uu,{id:o,overview:t,
minutes:r},o):s(cu,{overview:t,minutes:r})},$p=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),ai(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),Vp=e=>{let t=xt(null),n=xt(e);return mt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Ip=({onToken:e})=>{let t=ye(),[n=""]=t.path,o=Vp(t.path.join("/")),r=ve("overview",{minutes:n===
""||n==="node"?ks(t):1},Fp),a=[...t.path.slice(1),Su[ku[n]??n],"Sworm"];return mt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s($,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(Su).map(([c,d])=>s("a",{href:J([c]),"aria-current":c===(ku[n]??n)?"page":void 0,children:d},c))}),
s(vu,{})]}),r.needsToken?s($p,{onToken:e}):s($,{children:[s(Ei,{live:r}),s("main",{ref:o,tabIndex:-1,class:r.error===void 0?
void 0:"old",children:Hp(t,r)})]})]})},Wp=()=>{let[e,t]=De(0);return s(Ip,{onToken:()=>t(e+1)},e)};qr(s(Wp,{}),document.
body);})();
`
