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
"use strict";(()=>{var ae,Fr,Xu,un,ts,tl,Hr,Qo,$r,os,ns,ec,Ro=Symbol.for("pv"),nl={},ol=[],tc=/^m(i|n|o|s|text|space)$/,Vr=Array.isArray,Ir=ol.
slice,xn=Object.assign;function kn(e){e&&e.parentNode&&e.remove()}function Zo(e,t,n,o,l){var i={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Ro,__v:l||
++Fr,__i:-1,__u:0};return!l&&ae.vnode&&ae.vnode(i),i}function $(e){return e.children}function Xo(e,t){this.props=e,this.context=t,this.__g=0}function Rn(e,t){if(t!=null){for(var n;t<
e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;if(typeof e.type!="function"||e.props.__P)return null}return e.__&&
Rn(e.__,e.__i+1)}function Nr(e){(8&e.__g||(e.__g|=8,un.push(e),tl++))&&ts==ae.debounceRendering||((ts=ae.debounceRendering)||
queueMicrotask)(Wr)}function Wr(){try{for(var e,t,n,o,l,i,a,c=1;un.length;)if(ae.__k&&ae.__k(),un.length>c&&un.sort(Hr),
e=un.shift(),c=un.length,e&&8&e.__g&&(l=e.__P)&&(o=(t=e.__v).__e,i=[],a=[],(n=xn({constructor:Ro},t)).__v=t.__v+1,ae.vnode&&
ae.vnode(n),ls(l,n,t,e.__n,l.namespaceURI,32&t.__u?[o]:null,i,o||Rn(t),32&t.__u,a),n.__v=t.__v,n.__.__k[n.__i]=n,Br(i,n,
a),t.__=t.__e=null,n.__e!=o))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(d){return d&&(n.__e=d.__e)})}finally{
(tl=un.length)&&(ts||queueMicrotask)(Wr)}}function zr(e,t,n,o,l,i,a,c,d,m,h){var v,_,y,b,M,P,C,S=o.__k||ol;for(Vr(t)||(t=
[t]),d=nc(n,t,S,d,P=t.length),v=0;v<P;v++)(y=n.__k[v])!=null&&(_=~y.__i&&S[y.__i]||nl,y.__i=v,C=ls(e,y,_,l,i,a,c,d,m,h),
b=y.__e,(_.ref!=y.ref||8&_.__u)&&(_.ref&&ss(_.ref,null,y,_),y.ref&&h.push(y.ref,y.__c||b,y)),M=M||b,!(4&y.__u)||y.__v&&d&&
d==_.__e&&typeof y.type=="function"?typeof y.type=="function"&&C!==void 0?d=C:b&&(d=b.nextSibling):d=Ur(y,d,e,!_.__v),_.
__&&(_.__=_.__e=null),y.__u&=-21);return n.__e=M,d}function nc(e,t,n,o,l){var i,a,c,d,m,h,v,_,y,b=n.length,M=b,P=0,C=0,S=e.
__k=Array(l);for(i=0;i<l;i++)(a=t[i])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===
String?a=S[i]=Zo(null,a):Vr(a)?a=S[i]=Zo($,{children:a}):a.constructor===Ro&&a.__b?a=S[i]=Zo(a.type,a.props,a.key,a.ref,
a.__v):S[i]=a,d=i+P,a.__=e,a.__b=e.__b+1,c=null,~(m=a.__i=oc(a,n,d,M))&&(M--,(c=n[m])&&(c.__u|=2)),c&&c.__v?(a.__u|=16,m==
d-1?P--:m==d+1?P++:m!=d&&(m>d?P--:P++,C=1)):(~m||(l>b?P--:l<b&&P++),typeof a.type!="function"&&(a.__u|=4))):S[i]=null;if(C){
for(h=[],v=[],i=0;i<l;i++)if((a=S[i])&&16&a.__u){for(P=0,_=h.length;P<_;)h[y=P+_>>1]<a.__i?P=y+1:_=y;h[P]=a.__i,v[i]=P+1}
for(P=h.length;i--;)v[i]&&(v[i]==P?P--:S[i].__u|=4)}if(M)for(i=0;i<b;i++)!(c=n[i])||2&c.__u||(c.__e==o&&(o=Rn(c)),rs(c,c));
return o}function Ur(e,t,n,o){var l,i,a,c,d;if(typeof e.type=="function"){if(e.props.__P)return t;if(l=e.__k)for(i=0;i<l.
length;i++)(a=l[i])&&(a.__=e,t=Ur(a,t,n,!1));return t}for(t&&!t.parentNode&&(t=Rn(e))&&!t.parentNode&&(t=null),c=e.__e,d=
t;d&&d.nodeType==8;)d=d.nextSibling;for(c!=d&&(!o&&n.moveBefore&&c.parentNode?n.moveBefore(c,t):n.insertBefore(c,t||null)),
t=c;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function oc(e,t,n,o){var l,i=e.key,a=e.type,c=t[n],d=c&&!(2&c.__u);if(c===null&&i==null||d&&i==c.key&&a==c.type)return n;
if(o>(d?1:0)){for(l=n-1;l>=0;l--)if((c=t[l])&&!(2&c.__u)&&i==c.key&&a==c.type)return l;for(l=n+1;l<t.length;l++)if((c=t[l])&&
!(2&c.__u)&&i==c.key&&a==c.type)return l}return-1}function Dr(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}
function Jo(e,t,n,o,l){var i,a;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&(e.style.
cssText=o=""),o)for(t in o)n&&t in n||Dr(e.style,t);if(n)for(t in n)o&&n[t]===o[t]||Dr(e.style,t,n[t])}else if(t[0]=="o"&&
t[1]=="n")typeof n!="function"&&(n=null),(e.__e||(e.__e={}))[t]=n,n&&typeof o=="function"||(a=ns[t]||(ns[t]=lc(t)),(e.__a||
(e.__a={}))[t]=os,i=t!=(t=t.replace($r,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,a,i):e.removeEventListener(
t,a,i));else{if(l=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="p\\
opover"&&t in e)try{return void(e[t]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(
t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function lc(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Qo]==null)
t[Qo]=os++;else if(t[Qo]<this.__a[e])return;return n(ae.event?ae.event(t):t)}}}function ls(e,t,n,o,l,i,a,c,d,m){var h,v,
_,y,b,M,P,C,S,A,x,Y,F,Q,G,X,U,T,B=t.type;if(t.constructor!==Ro)return null;128&n.__u&&(d=32&n.__u,h=n.__c.__z)&&(t.__u|=
d,v=i=[],h.nodeType==8?c=el(h,i):i.push(h),c=i[0]||c),(h=ae.__b)&&h(t);e:if(typeof B=="function"){_=a.length;try{if(C=t.
props,S=(h=B.prototype)&&h.render,A=(h=B.contextType)&&o[h.__c],x=h?A?A.props.value:h.__:o,(y=n.__c)?(t.__c=y,2&y.__g&&(y.
__g|=1)):(S?t.__c=y=new B(C,x):(t.__c=y=new Xo(C,x),y.constructor=B,y.render=rc),A&&A.sub(y),y.state||(y.state={}),y.__n=
o,y.__g|=8,y.__h=[],y.__k=[]),S&&(y.__s||(y.__s=y.state),B.getDerivedStateFromProps&&(y.__s==y.state&&(y.__s=xn({},y.__s)),
xn(y.__s,B.getDerivedStateFromProps(C,y.__s)))),b=y.props,M=y.state,y.__v=t,n.__c){if(C!==b&&S&&!B.getDerivedStateFromProps&&
y.componentWillReceiveProps&&y.componentWillReceiveProps(C,x),t.__v==n.__v&&!(8&y.__g)||!(4&y.__g)&&y.shouldComponentUpdate&&
y.shouldComponentUpdate(C,y.__s,x)===!1){t.__v!=n.__v&&(y.props=C,y.state=y.__s,y.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.
some(function(O){O&&(O.__=t)}),ol.push.apply(y.__h,y.__k),y.__k=[],y.__h.length&&a.push(y),c=Rn(n);break e}y.componentWillUpdate&&
y.componentWillUpdate(C,y.__s,x),S&&y.componentDidUpdate&&y.__h.push(function(){y.componentDidUpdate(b,M,P)})}else S&&!B.
getDerivedStateFromProps&&y.componentWillMount&&y.componentWillMount(),S&&y.componentDidMount&&y.__h.push(y.componentDidMount);
y.context=x,y.props=C,y.__P=e,y.__g&=-5,Y=ae.__r,F=S?1:25;do y.__g&=-9,Y&&Y(t),h=y.render(y.props,y.state=y.__s,y.context);while(8&
y.__g&&--F);S&&(ol.push.apply(y.__h,y.__k),y.__k=[]),y.state=y.__s,y.getChildContext&&(o=xn({},o,y.getChildContext())),S&&
n.__c&&y.getSnapshotBeforeUpdate&&(P=y.getSnapshotBeforeUpdate(b,M)),Q=h&&h.type===$&&h.key==null?h.props.children:h,C.__P&&
(h=c,l=(e=C.__P).namespaceURI,d=i=null,n.props&&n.props.__P!=e&&(n.__k.some(function(O){O&&rs(O,O)}),n.__k=null),c=n.__k&&
Rn(n,0)),c=zr(e,Q,t,n,o,l,i,a,c,d,m),C.__P&&(t.__e=null,c=h),t.__u&=-161,v&&v.some(kn),y.__h.length&&a.push(y),1&y.__g&&
(y.__g&=-4)}catch(O){if(a.length=_,t.__v=null,d||i)if(O&&O.then){if(t.__u|=128|d,i){for(~(U=i.indexOf(c||void 0))||(U=i.
length);(T=i[U-1])&&T.nodeType==8;)U--;for(;U<i.length;U++)if(T=i[U])if(i[U]=null,G){if(T==X)break}else{if(T.nodeType!=8)
break;T.data.startsWith("$s")&&(X=el(G=T))}}if(!G){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;G=c}(h=el(G=t.__c.
__z||(t.__c.__z=G)))?(t.__e=G,c=h):t.__e=c,c=c&&c.nextSibling}else i&&i.some(kn);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),
t.__k.some(function(j){j&&(j.__=t)}),O&&O.then||Gr(t),(h=n.__c)&&h.__v!=t&&((t.__c=h).__v=t),ae.__e(O,t,n)}}else c=t.__e=
sc(n.__e,t,n,o,l,i,a,d,m,e);return(h=ae.diffed)&&h(t),c}function el(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=
e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(
e)}}function Gr(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Gr))}function Br(e,t,n){for(var o=0;o<n.length;)ss(n[o++],
n[o++],n[o++]);ae.__c&&ae.__c(t,e),e.some(function(l){try{e=l.__h,l.__h=[],e.some(function(i){i.call(l)})}catch(i){ae.__e(
i,l.__v)}})}function sc(e,t,n,o,l,i,a,c,d,m){var h,v,_,y,b,M,P,C,S=n.props||nl,A=t.props,x=t.type;if(x=="svg"?l="http://\\
www.w3.org/2000/svg":x=="math"?l="http://www.w3.org/1998/Math/MathML":l||(l="http://www.w3.org/1999/xhtml"),i){for(h=0;h<
i.length;h++)if((b=i[h])&&(x?b.localName==x:b.nodeType==3)){e=b,i[h]=null;break}}if(!e){if(C=m.ownerDocument||document,!x)
return C.createTextNode(A);e=C.createElementNS(l,x,A.is?A:m),c&&(ae.__m&&ae.__m(t,i),c=!1),i=null}if(x){if(m=x=="templat\\
e"&&e.content||e,i=x=="textarea"&&A.defaultValue!=null?null:i&&Ir.call(m.childNodes),!c&&i)for(S={},h=0;h<e.attributes.length;h++)
S[(b=e.attributes[h]).name]=b.value;for(h in S)b=S[h],h=="dangerouslySetInnerHTML"?_=b:h=="children"||h in A||h=="value"&&
"defaultValue"in A||h=="checked"&&"defaultChecked"in A||Jo(e,h,null,b,l);for(h in A)b=A[h],h=="children"?y=b:h=="dangero\\
uslySetInnerHTML"?v=b:h=="value"?M=b:h=="checked"?P=b:c&&typeof b!="function"||S[h]===b||Jo(e,h,b,S[h],l);v?(c||_&&(v.__html==
_.__html||v.__html==e.innerHTML)||(e.innerHTML=v.__html),t.__k=[]):(_&&(e.textContent=""),(x=="foreignObject"||l=="http:\\
//www.w3.org/1998/Math/MathML"&&tc.test(x))&&(l="http://www.w3.org/1999/xhtml"),zr(m,y,t,n,o,l,i,a,i?i[0]:n.__k&&Rn(n,0),
c,d),i&&i.some(kn)),c&&x!="textarea"||(h="value",x=="progress"&&M==null?e.removeAttribute(h):M==null||M===e[h]&&(x!="pro\\
gress"||M)||Jo(e,h,M,S[h],l),h="checked",P!=null&&P!=e[h]&&Jo(e,h,P,S[h],l))}else S===A||c&&e.data==A||(e.data=A);return e}
function ss(e,t,n,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="fun\\
ction"?t():e(null)):e.current=t}catch(l){ae.__e(l,n)}}function rs(e,t,n){var o,l,i,a;if(ae.unmount&&ae.unmount(e),!(o=e.
ref)||o.current&&o.current!=e.__e||ss(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(c){
ae.__e(c,t)}o.__P=o.__n=null}if(o=e.__k)for(a=0;a<o.length;a++)o[a]&&rs(o[a],t,typeof e.type!="function"||n&&!e.props.__P);
n||((o=e.__c)&&(o=o.__z)&&(l=el(o,i=[]))&&(o==e.__e&&i.some(kn),kn(l),kn(o)),kn(e.__e)),e.__e=e.__c=e.__=null}function rc(e,t,n){
return this.constructor(e,n)}function qr(e,t){var n,o,l,i;ae.__&&ae.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(n=e&&
32&e.__u)?null:t.__k,t.__k=Zo($,{children:[e]}),l=[],i=[],ls(t,t.__k,o||nl,nl,t.namespaceURI,o?null:t.firstChild?Ir.call(
t.childNodes):null,l,o?o.__e:t.firstChild,n,i),Br(l,t.__k,i),t.__k.props.children=null}ae={__e:function(e,t,n,o){for(var l,i,a;t=t.__;)if((l=t.__c)&&(t=l.__v)&&!(1&l.__g)){l.__g|=4;try{if((a=(i=l.constructor)&&
i.getDerivedStateFromError)&&l.setState(i.getDerivedStateFromError(e)),l.componentDidCatch&&(l.componentDidCatch(e,o||{}),
a=1),a&&8&l.__g)return void(l.__g|=2)}catch(c){e=c}}throw tl=0,e}},Fr=0,Xu=function(e){return e!=null&&e.constructor===Ro},
Xo.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=xn({},this.state)),typeof e=="function"&&
(e=e(xn({},n),this.props)),e&&(xn(n,e),this.__v&&(t&&this.__k.push(t),Nr(this)))},Xo.prototype.forceUpdate=function(e){this.
__v&&(this.__g|=4,e&&this.__h.push(e),Nr(this))},Xo.prototype.render=$,un=[],tl=0,Hr=function(e,t){return e.__v.__b-t.__v.
__b},Qo=Symbol(),$r=/(PointerCapture)$|Capture$/i,os=0,ns={},ec=0;var ei,pt,jr,is=Object.is,ll=0,ti=[],sl=[],Ke=ae,Kr=Ke.__r,Yr=Ke.diffed,Jr=Ke.__c,Qr=Ke.unmount;function rl(e){var t=ei++;
Ke.__h&&Ke.__h(pt,t,ll||e),ll=0;var n=pt.__H||(pt.__H={__:[],__h:[]});return n.__[t]||(n.__[t]={})}function Ge(e){return ll=
1,ic(si,e)}function ic(e,t,n){var o,l=rl(2);return l.t=e,l.__c||(l.__=[n?n(t):si(void 0,t),function(i){var a=(l.__N||l.__)[0],
c=l.t(a,i);is(a,c)||(l.__N=[c,l.__[1]],l.__c.setState({}))}],l.__c=pt,pt.__f||(pt.__f=!0,pt.shouldComponentUpdate=(o=pt.
shouldComponentUpdate,function(i,a,c){var d=this.__H;if(!d)return!0;var m=!1,h=this.props!=i;if(d.__.some(function(_){_.
__N&&(m=!0,is(_.__[0],_.__N[0])||(h=!0))}),o){var v=o.call(this,i,a,c);return m?v||h:v}return!m||h}))),l.__}function mt(e,t){
var n=rl(3);!Ke.__s&&li(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,pt.__H.__h.push(n))}function Ot(e){return ll=5,En(function(){return{current:e}},[])}function En(e,t){var n=rl(7);return li(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function ni(){for(var e=rl(11),t=pt.__v;!e.__;){var n=t.__c||t,o=n.__m||!t.__&&(n.__m=["P0",0]);o&&(e.__=o[0]+"-"+o[1]++),
t=t.__}return e.__}function oi(e){for(var t,n=[],o=function(){try{Eo(t)}catch(l){e?Ke.__e(l,{__:(t=t.__P)&&t.__v}):(t.__c=
function(){throw l},n.push(t))}};t=sl.shift();)o();sl=n}function ac(){var e;do for(oi(1);e=ti.shift();){var t=e.__H;if(e.
__P&&t)try{t.__h.some(Eo),t.__h.some(as),t.__h=[]}catch(n){t.__h=[],Ke.__e(n,e.__v)}}while(sl.length)}Ke.__k=oi,Ke.__r=function(e){
Kr&&Kr(e);var t=e.__c,n=t.__H;n&&(pt==t?t.__h=[]:(n.__h.some(Eo),n.__h.some(as)),n.__h=[],n.__.some(function(o){o.__N&&(o.
__=o.__N),o.u=o.__N=void 0})),pt=t,ei=0},Ke.diffed=function(e){Yr&&Yr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&Xr(ti.
push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),pt=null},Ke.__c=function(e,t){t.some(function(n){try{n.__h.some(Eo),
n.__h=n.__h.filter(function(o){return!o.__||as(o)})}catch(o){n.__h=[function(){throw o}]}}),Jr&&Jr(e,t)},Ke.unmount=function(e){
Qr&&Qr(e);var t,n,o=e.__c;o&&o.__H&&(o.__H.__.some(function(l){try{if(l.__P&&l.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||
!n.__c.__P);)n=n.__;n=n&&n.__c}l.__P=n,Xr(sl.push(l))}else Eo(l)}catch(i){t=i}}),o.__H=void 0,t&&Ke.__e(t,o.__v))};var Zr=typeof requestAnimationFrame==
"function";function uc(e){var t=function(){clearTimeout(n),Zr&&cancelAnimationFrame(o),setTimeout(e)},n=setTimeout(t,35),
o=Zr&&requestAnimationFrame(t)}function Xr(e){e!=1&&jr==Ke.requestAnimationFrame||((jr=Ke.requestAnimationFrame)||uc)(ac)}
function Eo(e){var t=e.__c;typeof t=="function"&&(e.__c=void 0,t())}function as(e){e.__c=e.__()}function li(e,t){return!e||
e.length!=t.length||t.some(function(n,o){return!is(n,e[o])})}function si(e,t){return typeof t=="function"?t(e):t}var us=new Intl.NumberFormat("en",{maximumFractionDigits:0}),cs=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
cc=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),fc=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),dc=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),pc=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),mc="–",fs=e=>t=>t==null?mc:e(t),Ae=fs(e=>Math.abs(e)<10?
cs.format(e):us.format(e)),Be=fs(e=>e<1e3?\`\${Ae(e)} ms\`:e<6e4?\`\${cs.format(e/1e3)} s\`:\`\${us.format(e/6e4)} min\`),Tn=e=>{
if(e<6e4)return Be(Math.max(0,e));let t=i=>Math.floor(e/i),[n,o,l]=[t(1e3),t(6e4),t(36e5)];return l===0?\`\${o} min \${n%60}\\
 s\`:l<24?\`\${l} h \${o%60} min\`:\`\${t(864e5)} d \${l%24} h\`},Xn=fs(e=>e<2**30?\`\${Ae(e/2**20)} MiB\`:\`\${cs.format(e/2**30)} Gi\\
B\`),xt=e=>cc.format(e),ri=e=>fc.format(e),il=e=>dc.format(e),al=e=>pc.format(e),me=(e,t,n=\`\${t}s\`)=>\`\${us.format(e)} \${e===
1?t:n}\`;var ii="sworm token",ds=sessionStorage.getItem(ii)??"",ai=e=>{ds=e,sessionStorage.setItem(ii,e)},To=class extends Error{},
ps="The node does not respond",ul=e=>e instanceof TypeError||e instanceof DOMException?ps:e.message,Jt=async(e,{body:t,signal:n}={})=>{
let o=ds===""?{}:{authorization:\`Bearer \${ds}\`};t!==void 0&&(o["content-type"]="application/json");let l=t===void 0?{}:{
method:"POST",body:JSON.stringify(t)},i=await fetch(e,{headers:o,...l,...n===void 0?{}:{signal:n}});if(i.ok)return i;let{
error:a}=await i.json().catch(()=>({})),c=a??\`The node responded with status \${i.status}\`;throw i.status===401?new To(c):
new Error(c)},Mo=(e,t)=>{let n=Object.entries(t).filter(([,l])=>l!==void 0&&l!==""),o=new URLSearchParams(n.map(([l,i])=>[
l,String(i)])).toString();return o===""?e:\`\${e}?\${o}\`};var hc=e=>{try{return decodeURIComponent(e)}catch{return e}},_c=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(hc),query:Object.fromEntries(new URLSearchParams(n))}},J=(e,t={})=>Mo(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),cl=e=>J(["node",e]),eo=(e,t)=>J(["process",e,t]),Rt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},ye=()=>{let[e,t]=Ge(location.hash);return mt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),_c(
e)};var gc=Symbol.for("pv"),yc=0;function s(e,t,n,o,l,i){t||(t={});var a,c,d=t;if("ref"in d&&typeof e!="function")for(c in d={},t)c=="ref"?a=t[c]:d[c]=t[c];
var m={type:e,props:d,key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:gc,__v:--yc,__i:-1,__u:0};return(l||
i)&&(m.__source=l,m.__self=i),ae.vnode&&ae.vnode(m),m}var rt=({node:e})=>s("a",{href:cl(e),children:e}),Nt=({class:e,name:t,sworm:n})=>s("a",{class:e,href:eo(n,t),children:t}),
Qt=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),it=({ms:e})=>{let t=il(e)===il(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:al(e),children:t?xt(e):\`\${il(e)}, \${xt(e)}\`})},hs=({error:e,receivedMs:t})=>s(
$,{children:[e,t===void 0?null:s($,{children:[". The data shown are old: they are from ",s(it,{ms:t})]})]}),ms=5,cn=({nodes:e,
what:t})=>e.length===0?null:s("p",{class:"partial",children:[s(Qt,{level:"warning",children:"partial"})," These ",t," ma\\
y lack those of"," ",e.slice(0,ms).join(", "),e.length>ms?\` and \${me(e.length-ms,"more node")}\`:"",", which stopped or s\\
ent no data."]}),De=({children:e,live:t,live:{data:n,error:o}})=>s($,{children:[o===void 0?null:s("p",{class:"error",role:"\\
alert",children:s(hs,{...t})}),n===void 0?o===void 0?s("p",{class:"empty",children:"Loading…"}):null:e(n)]});var vc=2e3,wc=5e3,bc=6e4,Sc=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(
t.signal))};return document.addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychan\\
ge",n),t?.abort()}},kc=async(e,t,n,{onData:o,onOverdue:l})=>{let i=new AbortController,a=[setTimeout(l,wc),setTimeout(()=>i.
abort(),bc)],c=()=>a.forEach(clearTimeout);try{await n(await Jt(e,{signal:AbortSignal.any([t,i.signal])}),d=>{c(),o(d)})}finally{
c()}},ui=(e,t,n,o)=>{let[{dataUrl:l,...i},a]=Ge({});return mt(()=>Sc(async c=>{let d=h=>{c.aborted||a({data:h,dataUrl:e,
receivedMs:Date.now()})},m=(h,v=!1)=>{c.aborted||a(_=>({..._,error:h,needsToken:v}))};for(;!c.aborted;)await kc(e,c,o,{onData:d,
onOverdue:()=>m(ps)}).catch(h=>m(ul(h),h instanceof To)),await new Promise(h=>setTimeout(h,t))}),[e,t,n]),{...i,isStale:l!==
e}},ve=(e,t,n,o=0)=>ui(Mo(e,t),n,o,async(l,i)=>i(await l.json())),xc=/^event: (\\w+)\\ndata: (.*)$/ms,ci=e=>ui(Mo("view",e),
vc,0,async({body:t},n)=>{let o=t.pipeThrough(new TextDecoderStream).getReader(),l="";for(let i=await o.read();!i.done;i=
await o.read()){let a=(l+i.value).split(\`

\`);l=a.pop();for(let c of a){let[,d,m]=xc.exec(c)??[];if(d==="value"&&n(JSON.parse(m)),d==="end")throw new Error(JSON.parse(
m))}}});var Rc=2e3,Ec=100,fi={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Gone","StateUnreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost",
"NodeDied","Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","N\\
odeUncordoned","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"\\
Starts and stops",kinds:["Started","Stopped","Passivated","Restored","StateGone","Followed"]}},Tc={warning:"warning",error:"\\
critical"},Mc=({atMs:e,count:t,level:n,names:o,node:l,sworm:i,text:a,untilMs:c})=>{let d=i===void 0,[m]=o,h=d?cl(l):o.length===
1?eo(i,m):void 0;return s("li",{children:[s(it,{ms:c}),s("div",{children:[n==="info"?null:s(Qt,{level:Tc[n],children:n}),
" ",h===void 0?a:s("a",{href:h,children:a})," ",d?null:s("small",{children:["on ",s(rt,{node:l})]}),t>1&&xt(e)!==xt(c)?s(
"small",{children:[", since ",xt(e)]}):null,d||o.length<2?null:s("div",{class:"names",children:[o.map(v=>s(Nt,{name:v,sworm:i},
v)),t>o.length?s("small",{children:["and ",me(t-o.length,"other")]}):null]})]})]})},Pc=({atMs:e,kind:t,node:n,sworm:o="",
text:l})=>[e,n,t,o,l].join(" "),di=()=>{let{query:{before:e,group:t=""}}=ye(),n=fi[t]?.kinds.join()??"",o=ve("happened",
{kinds:n,before:e,limit:Ec},Rc);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"\\
events",children:"Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(fi).map(([l,
{label:i}])=>s("a",{href:J(["events"],{group:l}),"aria-current":l===t?"true":void 0,children:i},l))})]}),s(De,{live:o,children:({
events:l,next:i,partial:a})=>s($,{children:[t==="nodes"?null:s(cn,{nodes:a,what:"events"}),l.length===0?s("p",{class:"em\\
pty",children:"Nothing happened"}):null,s("ol",{class:"list timeline",children:l.map(c=>s(Mc,{...c},Pc(c)))}),s("p",{class:"\\
pages",children:[e===void 0?null:s("a",{href:J(["events"],{group:t}),children:"Latest events"}),i===void 0?null:s("a",{href:J(
["events"],{group:t,before:i}),children:"Earlier events"})]})]})})]})};var Bt=({act:e,disabled:t=!1,isDangerous:n=!1,label:o,question:l})=>{let i=Ot(null),[a,c]=Ge(),[d,m]=Ge(!1),h=async()=>{
m(!0);try{await e()}catch(_){c(ul(_))}m(!1)};return s($,{children:[s("button",{type:"button",disabled:t||d,onClick:()=>{
c(void 0),i.current.showModal()},children:d?\`\${o}…\`:o}),s("dialog",{ref:i,children:s("form",{method:"dialog",children:[
s("p",{children:l}),s("button",{type:"submit",children:"Cancel"})," ",s("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:h,children:o})]})}),a===void 0?null:s("p",{class:"error",role:"alert",children:a})]})};var fl=200,Ac=80,Lc=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,dl=e=>{let t=JSON.stringify(e,Lc,
2)??"",n=t.replace(/\\n */g," ");return n.length<=Ac?n:t},pi=(e,t,n)=>\`\${Ae(Math.min(e+1,n))}–\${Ae(Math.min(e+t,n))} of\\
 \${Ae(n)}\`,pl=({text:e})=>{let t=En(()=>e.split(\`
\`),[e]),[n,o]=Ge(0),l=n<t.length?n:0,i=l+fl;return s($,{children:[s("pre",{class:"code",children:t.slice(l,i).join(\`
\`)},l),t.length<=fl?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:l===0,onClick:()=>o(l-fl),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",pi(l,fl,t.length)]}),s("button",{type:"button",disabled:i>=t.length,
onClick:()=>o(i),children:"Next"})]})]})},ml=({count:e,size:t})=>{let{path:n,query:o}=ye(),l=Number(o.from??0),i=a=>J(n,
{...o,from:a>0?a:void 0});return l===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:l===0?null:s("a",{href:i(
l-t),children:"Previous page"})}),s("span",{class:"hint",children:pi(l,t,e)}),s("span",{children:l+t>=e?null:s("a",{href:i(
l+t),children:"Next page"})})]})};var Cc=e=>{try{return dl(JSON.parse(e))}catch{return e}},gs=({id:e,isCut:t,text:n})=>{let{path:o,query:l}=ye();return n===
void 0?s("p",{class:"hint",children:"Hidden: it was stored without the paths of its secrets"}):s($,{children:[s(pl,{text:t?
\`\${n}…\`:Cc(n)}),t?s("a",{href:J(o,{...l,whole:e}),children:"Show all"}):null]})},Oc=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],ys=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let o=Oc.find(([l])=>l.test(n));return o===void 0?{name:n,
kind:e?"compensation":t}:{name:o[0].exec(n)[1],kind:o[1]}},Nc=({step:e})=>{let{kind:t,name:n}=ys(e),o=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:J(["execution",n,o]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${o.slice(0,8)}\`:null,e.attempts===1?null:\`, \${me(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s($,{children:[", until ",s(it,{ms:e.untilMs})]})]})]})},_s=({endMs:e,outcome:t,startMs:n},o)=>Math.max(n,e??
(t==="abandoned"?n:o)),Dc=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:o})=>{let{error:l,isEstimated:i,lastAttempts:a,outcome:c,
result:d,startMs:m}=o,h=_=>\`\${100*_/t}%\`,v=s($,{children:[s(Nc,{step:o}),s("span",{class:\`outcome \${c}\`,children:c}),s("\\
span",{class:"track",children:a.map((_,y)=>{let b=_s(_,n)-_.startMs;return s("i",{class:_.outcome,style:{left:h(_.startMs-
e),width:h(b)},title:\`\${al(_.startMs)}: \${_.outcome}, \${Tn(b)}\`},y)})}),s("span",{class:"took number",title:i?"Counted f\\
rom the step before it":void 0,children:c==="abandoned"?null:\`\${i?"≈ ":""}\${Tn(_s(o,n)-m)}\`})]});return d===void 0&&l===
void 0?s("div",{class:"step",children:v}):s("details",{open:l!==void 0,children:[s("summary",{class:"step",children:v}),
s("dl",{class:"facts",children:Object.entries({"Last error":l,Result:d}).map(([_,y])=>y&&s("div",{class:y===l?"failure":
void 0,children:[s("dt",{children:_}),s("dd",{children:s(gs,{...y})})]},_))})]})},mi=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,o=Math.max(1,...t.map(l=>_s(l,e)-n));return s($,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(it,{ms:n}),s("span",{children:["+",Tn(o/2)]}),s("sp\\
an",{children:["+",Tn(o)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(l=>s("li",{children:s(Dc,{step:l,
axis:{fromMs:n,lengthMs:o,nowMs:e}})},l.index))})]})};var _i=e=>e>=48&&e<=57,hi=(e,t)=>{let n=t;for(;n<e.length&&_i(e.charCodeAt(n));)n++;return n},to=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let o=n;for(;o>0&&_i(e.charCodeAt(o-1));)o--;let[l,i]=[hi(e,
o),hi(t,o)];if(l>o&&i>o&&l!==i)return l-i;let[a,c]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-c};var Fc=(e,t)=>typeof e=="string"&&typeof t=="string"?to(e,t):Number(e??-1)-Number(t??-1),Hc=(e,t,n)=>{let o=t.find(({id:i})=>i===
n.replace(/^-/,""));if(o===void 0)return e;let l=n.startsWith("-")?-1:1;return e.toSorted((i,a)=>l*Fc(o.value(i),o.value(
a)))},no=({caption:e,columns:t,empty:n,keyOf:o,rows:l,sort:i=""})=>{let{path:a,query:c}=ye(),d=c.sort??i,m=({id:_,isText:y})=>{
let[b,M]=y?[_,\`-\${_}\`]:[\`-\${_}\`,_];Rt(J(a,{...c,sort:d===b?M:b}),!0)},h=_=>d===_?"ascending":d===\`-\${_}\`?"descending":"n\\
one",v=({isMinor:_,isText:y})=>\`\${y?"":"number"} \${_?"minor":""}\`.trim();return l.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(_=>s("th",{scope:"\\
col",class:v(_),"aria-sort":h(_.id),children:s("button",{type:"button",onClick:()=>m(_),children:_.label})},_.id))})}),s(
"tbody",{children:Hc(l,t,d).map(_=>s("tr",{children:t.map(y=>s("td",{class:v(y),children:y.render(_)},y.id))},o(_)))})]})};var vs=5e3,yi={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},ws=({status:e})=>s("span",{class:\`status \${yi[e]}\`,children:e}),gi=(e,t,n)=>({id:e,label:t,value:o=>n(
o)??null,render:o=>n(o)===void 0?null:s(it,{ms:n(o)})}),$c=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,render:({
id:t,key:n,reason:o})=>s($,{children:[s("a",{href:J(["execution",e,t]),children:n||t}),o===void 0?null:s("div",{class:"e\\
rror sentence",children:o})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,render:t=>s(ws,{...t})},{...gi("\\
started","Started",t=>t.startedMs),isMinor:!0},{...gi("since","Since",t=>t.sinceMs),isMinor:!0}],vi=({executions:e,next:t,
workflow:n})=>s(no,{caption:\`Executions of \${n}\`,columns:$c(n),rows:e,keyOf:({id:o})=>o,empty:t===void 0?"No such execut\\
ion":"None among these"}),Vc=({workflow:e})=>{let{path:t,query:{after:n,status:o}}=ye();return s(De,{live:ve("executions",
{workflow:e,status:o,after:n},vs),children:l=>s($,{children:[s(vi,{workflow:e,...l}),s("p",{class:"pages",children:[s("a",
{href:J(t,{status:o}),children:"Newest first"}),l.next===void 0?null:s("a",{href:J(t,{status:o,after:l.next}),children:"\\
Next page"})]})]})})},wi=(e,t)=>t===void 0?Object.values(e).reduce((n,o)=>n+o):e[t],Ic=({counts:e})=>{let{path:t,query:n}=ye();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(yi)].map(([o,l])=>{let i=wi(
e,o);return s("a",{href:J(t,{status:o}),"aria-current":o===n.status?"true":void 0,children:[s("b",{class:i===0?"none":l,
children:Ae(i)})," ",o??"All"]},o)})})},Wc=({workflow:e})=>{let{path:t,query:{after:n,from:o,order:l,status:i}}=ye();return s(
De,{live:ve("newest",{workflow:e,status:i,from:o},vs),children:({counts:a,error:c,executions:d,isComplete:m,listed:h,pageSize:v})=>s(
$,{children:[s(Ic,{counts:a}),c===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",c]}),
m?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),l==="id"||n!==void 0?s(Vc,{workflow:e}):
s($,{children:[s(vi,{workflow:e,executions:d}),s(ml,{count:h,size:v}),h>=wi(a,i)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:J(t,{status:i,order:"id"}),children:"List all by id"})]})]})]})})},zc=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),Rt(J(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),bi=({chosen:e})=>{let t=ve("workflows",{},vs),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(o=>s("a",{href:J(["workflows",o]),"aria-current":o===n?"true":void 0,children:o},o))}),n===void 0?
null:s(zc,{workflow:n})]}),s(De,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(Wc,{workflow:n},n)})]})};var Uc=3e3,Si=({status:e})=>["Running","Suspended","Stuck"].includes(e),Gc=({timeline:e})=>{let{count:t,current:n,nowMs:o,
pageSize:l,sinceMs:i=o,startedMs:a,status:c}=e,{path:d}=ye();return s("dl",{class:"summary",children:[s("div",{children:[
s("dt",{children:"Status"}),s("dd",{children:s(ws,{status:c})})]}),a===void 0?null:s($,{children:[s("div",{children:[s("\\
dt",{children:"Started"}),s("dd",{children:s(it,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:Tn(
(Si(e)?o:i)-a)})]})]}),n.map(m=>{let{kind:h,name:v}=ys(m),_=J(d,{from:m.index-m.index%l});return s("div",{children:[s("d\\
t",{class:"sentence",children:[m.outcome==="waiting"?"waits for":m.outcome," ",h]}),s("dd",{children:t>l?s("a",{href:_,children:v}):
v})]},m.index)})]})},Bc=({timeline:{error:e,payload:t,result:n,showsValues:o}})=>o?s("div",{class:"columns",children:Object.
entries({Payload:t,Result:n,Error:e}).map(([l,i])=>i&&s("div",{class:i===e?"failure":void 0,children:[s("h3",{children:l}),
s(gs,{...i})]},l))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe.layer the options \\
states: true and token"}),ki=({id:e,workflow:t})=>{let{from:n,whole:o}=ye().query,[l,i]=Ge(0),a=ve("timeline",{workflow:t,
id:e,from:n,whole:o},Uc,l),c=a.data?.key||e,d=m=>async()=>{await Jt(m,{body:{workflow:t,id:e}}),i(h=>h+1)};return s("sec\\
tion",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:J(["workflows",t]),children:t}),"\\
 / ",c]}),a.data?.id===c?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!Si(a.data)?null:s("div",{class:"\\
actions",children:[s(Bt,{label:"Resume",question:\`Resume \${c}? A step at which it is stuck runs again.\`,act:d("resume"),
disabled:a.data.status==="Running"}),s(Bt,{label:"Interrupt",question:\`Interrupt \${c} and its children for good? Its com\\
pensations will run.\`,act:d("interrupt"),isDangerous:!0})]})]}),s(De,{live:a,children:m=>s($,{children:[s(Gc,{timeline:m}),
m.reason?s("p",{class:"reason sentence",children:m.reason}):null,s("h3",{children:["Timeline ",s("small",{children:me(m.
count,"step")})]}),s(mi,{steps:m.steps,nowMs:m.nowMs}),s(ml,{count:m.count,size:m.pageSize}),s(Bc,{timeline:m})]})})]})};var oo=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([o,l])=>[o,t(l)]))};var hl=e=>{let t=e[0]?.length??0,n=e.map(o=>o.findIndex(l=>l!==null)).filter(o=>o>=0);return Math.max(0,Math.min(...n,t-
12))};var qc=6e4,jc=3,Kc=50,Yc=250,bs=e=>{let t=e.filter(n=>n!==null).sort((n,o)=>n-o);return t[t.length>>1]??null},Jc=e=>e.filter(
t=>t!==null).length>e.length/2?bs(e):null,Qc=({cordoned:e,isSilent:t,status:n},{lag:o,p99:l},i)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:o!==null&&o>Yc?["warning","overloaded"]:l!==null&&l>i?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],xi={critical:0,warning:1,unknown:2,ok:3},lo=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(qc/e)),o=t.map(({series:a})=>oo(a,c=>c.slice(-n))),l=o.map(a=>oo(a,bs)),i=Math.max(Kc,(bs(l.map(({p99:a})=>a))??
0)*jc);return t.map((a,c)=>{let d=l[c],[m,h]=Qc(a,oo(o[c],Jc),i);return{node:a,level:m,status:h,recent:d}}).sort((a,c)=>xi[a.
level]-xi[c.level]||to(a.node.node,c.node.node))};var Zc={ok:"✓",warning:"!",critical:"✕"},Ss=8,Xc=({nodes:e})=>s($,{children:[e.slice(0,Ss).map(({node:{node:t},status:n},o)=>s(
"span",{children:[o===0?"":", ",s(rt,{node:t})," (",n,")"]},t)),e.length>Ss?\` and \${me(e.length-Ss,"more node")}\`:null]}),
ef=({nodes:e,text:t})=>{let n=e.find(({node:{node:i},status:a})=>t.startsWith(\`"\${i}" is \${a}\`))?.node.node,o=e.filter(({
node:{node:i}})=>i!==n),l=n!==void 0?". Also look at ":t===""?"Look at ":". Look at ";return s($,{children:[n===void 0?t:
s($,{children:["Node ",s(rt,{node:n}),t.slice(\`"\${n}"\`.length)]}),o.length===0?null:s($,{children:[l,s(Xc,{nodes:o})]})]})},
Ri=({live:e,live:{data:t,error:n}})=>{if(n!==void 0)return s("p",{class:"health critical",role:"alert",children:["✕ ",
s(hs,{...e})]});if(t===void 0)return s("p",{class:"health",children:"Loading…"});let{findings:o,level:l,text:i}=t.health,
a=lo(t).filter(({level:d})=>d==="warning"||d==="critical"),c=l==="ok"&&a.length>0?"warning":l;return s("div",{class:\`hea\\
lth \${c}\`,children:[s("p",{role:"status",children:[s("span",{"aria-hidden":"true",children:Zc[c]})," ",s(ef,{nodes:a,text:c===
l?i:""})]}),o.length===0?null:s("details",{children:[s("summary",{children:"What is wrong, and what to do"}),s("ul",{children:o.
map(({advice:d,condition:m,text:h})=>s("li",{children:[m===void 0?h:\`\${h} [\${m}]\`,d===void 0?null:s("small",{children:d})]},
h))})]})]})};var Ei=[5,15,60],tf=15,ks=({query:e})=>Ei.find(t=>String(t)===e.minutes)??tf,so=({minutes:e})=>{let{path:t,query:n}=ye();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:o}})=>Rt(J(t,{
...n,minutes:o}),!0),children:Ei.map(o=>s("option",{value:o,children:[o," minutes"]},o))})]})};var nf=3e3,Po={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},of=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((l,i)=>l+i,0),
o=Object.entries(t).map(([l,i])=>\`\${Po[l]}: \${Be(i)}\`);return s("span",{class:"parts",title:o.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([l,i])=>s("i",{class:l,style:{width:\`\${i/
n*100}%\`}},l))}),Po[e]]})},Ti=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,render:({message:e,sworm:t,
type:n})=>s($,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Ca\\
lls",value:({calls:e})=>e,render:({calls:e})=>Ae(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,render:({
errors:e})=>s("span",{class:e>0?"bad":"",children:Ae(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,render:({
mean:e})=>Be(e)},{id:"p99",label:"p99",value:({p99:e})=>e,render:({p99:e})=>Be(e)},{id:"mostly",label:"Most of the time",
isText:!0,value:({mostly:e})=>Po[e],render:e=>s(of,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>Mi(
e)?.node??"",render:e=>{let t=Mi(e);return t===void 0?null:s($,{children:[s(rt,{...t})," ",s("small",{children:Be(t.p99)})]})}}],
Mi=({nodes:e})=>e.toSorted((t,n)=>n.p99-t.p99)[0],lf=(e,t)=>e.flatMap(n=>{let o=n.nodes.find(({node:l})=>l===t);return o===
void 0?[]:[{...n,...o,nodes:[]}]}),xs=({minutes:e,node:t})=>{let n=ve("messages",{minutes:e},nf),o=t===void 0?Ti:Ti.filter(
({id:l})=>l!=="slowest");return s(De,{live:n,children:({messages:l,partial:i})=>s($,{children:[s(cn,{nodes:i.filter(a=>a===
(t??a)),what:"calls"}),s(no,{caption:"Messages with their response times",columns:o,rows:t===void 0?l:lf(l,t),keyOf:({message:a,
sworm:c,type:d})=>JSON.stringify([c,d,a]),sort:"-p99",empty:\`No calls in the last \${me(e,"minute")}\`})]})})},Pi=({minutes:e})=>s(
"section",{"aria-labelledby":"messages",children:[s("header",{children:[s("h2",{id:"messages",children:"Messages"}),s(so,
{minutes:e})]}),s(xs,{minutes:e})]});var sf="uplot",rf="u-hz",af="u-vt",uf="u-title",cf="u-wrap",ff="u-under",df="u-over",pf="u-axis",An="u-off",mf="u-select",
hf="u-cursor-x",_f="u-cursor-y",gf="u-cursor-pt",yf="u-legend",vf="u-live",wf="u-inline",bf="u-series",Sf="u-marker",Ai="\\
u-label",kf="u-value",Lo="width",Co="height";var Li="bottom",ro="left",Rs="right",zs="#000",Ci=zs+"0",Es="mousemove",Oi="mousedown",Ts="mouseup",Ni="mouseenter",Di="\\
mouseleave",Fi="dblclick",xf="resize",Rf="scroll",Hi="change",wl="dppxchange",Us="--",mo=typeof window<"u",Cs=mo?document:
null,ao=mo?window:null,Ef=mo?navigator:null,ue,_l;function Os(){let e=devicePixelRatio;ue!=e&&(ue=e,_l&&Ds(Hi,_l,Os),_l=
matchMedia(\`(min-resolution: \${ue-.001}dppx) and (max-resolution: \${ue+.001}dppx)\`),Ln(Hi,_l,Os),ao.dispatchEvent(new CustomEvent(
wl)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function Ns(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ke(e,t,n){e.style[t]=n+"px"}function Dt(e,t,n,o){let l=Cs.createElement(e);return t!=null&&ht(l,
t),n?.insertBefore(l,o),l}function Et(e,t){return Dt("div",e,t)}var $i=new WeakMap;function qt(e,t,n,o,l){let i="transla\\
te("+t+"px,"+n+"px)",a=$i.get(e);i!=a&&(e.style.transform=i,$i.set(e,i),t<0||n<0||t>o||n>l?ht(e,An):Ns(e,An))}var Vi=new WeakMap;
function Ii(e,t,n){let o=t+n,l=Vi.get(e);o!=l&&(Vi.set(e,o),e.style.background=t,e.style.borderColor=n)}var Wi=new WeakMap;
function zi(e,t,n,o){let l=t+""+n,i=Wi.get(e);l!=i&&(Wi.set(e,l),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
o?-t/2+"px":0,e.style.marginTop=o?-n/2+"px":0)}var Gs={passive:!0},Tf={...Gs,capture:!0};function Ln(e,t,n,o){t.addEventListener(
e,n,o?Tf:Gs)}function Ds(e,t,n,o){t.removeEventListener(e,n,Gs)}mo&&Os();function Ft(e,t,n,o){let l;n=n||0,o=o||t.length-
1;let i=o<=2147483647;for(;o-n>1;)l=i?n+o>>1:_t((n+o)/2),t[l]<e?n=l:o=l;return e-t[n]<=t[o]-e?n:o}function _a(e){return(n,o,l)=>{
let i=-1,a=-1;for(let c=o;c<=l;c++)if(e(n[c])){i=c;break}for(let c=l;c>=o;c--)if(e(n[c])){a=c;break}return[i,a]}}var ga=e=>e!=
null,ya=e=>e!=null&&e>0,kl=_a(ga),Mf=_a(ya);function Pf(e,t,n,o=0,l=!1){let i=l?Mf:kl,a=l?ya:ga;[t,n]=i(e,t,n);let c=e[t],
d=e[t];if(t>-1)if(o==1)c=e[t],d=e[n];else if(o==-1)c=e[n],d=e[t];else for(let m=t;m<=n;m++){let h=e[m];a(h)&&(h<c?c=h:h>
d&&(d=h))}return[c??he,d??-he]}function xl(e,t,n,o){let l=Bi(e),i=Bi(t);e==t&&(l==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Zt:va,c=l==1?_t:Tt,d=i==1?Tt:_t,m=c(a(He(e))),h=d(a(He(t))),v=uo(n,m),_=uo(n,h);return n==10&&(m<0&&(v=_e(v,-m)),h<0&&(_=
_e(_,-h))),o||n==2?(e=v*l,t=_*i):(e=ka(e,v),t=Rl(t,_)),[e,t]}function Bs(e,t,n,o){let l=xl(e,t,n,o);return e==0&&(l[0]=0),
t==0&&(l[1]=0),l}var qs=.1,Ui={mode:3,pad:qs},No={pad:0,soft:null,mode:0},Af={min:No,max:No};function bl(e,t,n,o){return El(
n)?Gi(e,t,n):(No.pad=n,No.soft=o?0:null,No.mode=o?3:0,Gi(e,t,Af))}function re(e,t){return e??t}function Lf(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Gi(e,t,n){let o=n.min,l=n.max,i=re(o.pad,
0),a=re(l.pad,0),c=re(o.hard,-he),d=re(l.hard,he),m=re(o.soft,he),h=re(l.soft,-he),v=re(o.mode,0),_=re(l.mode,0),y=t-e,b=Zt(
y),M=nt(He(e),He(t)),P=Zt(M),C=He(P-b);(y<1e-24||C>10)&&(y=0,(e==0||t==0)&&(y=1e-24,v==2&&m!=he&&(i=0),_==2&&h!=-he&&(a=
0)));let S=y||M||1e3,A=Zt(S),x=uo(10,_t(A)),Y=S*(y==0?e==0?.1:1:i),F=_e(ka(e-Y,x/10),24),Q=e>=m&&(v==1||v==3&&F<=m||v==2&&
F>=m)?m:he,G=nt(c,F<Q&&e>=Q?Q:Ht(Q,F)),X=S*(y==0?t==0?.1:1:a),U=_e(Rl(t+X,x/10),24),T=t<=h&&(_==1||_==3&&U>=h||_==2&&U<=
h)?h:-he,B=Ht(d,U>T&&t<=T?T:nt(T,U));return G==B&&G==0&&(B=100),[G,B]}var Cf=new Intl.NumberFormat(mo?Ef.language:"en-US"),
js=e=>Cf.format(e),gt=Math,vl=gt.PI,He=gt.abs,_t=gt.floor,Fe=gt.round,Tt=gt.ceil,Ht=gt.min,nt=gt.max,uo=gt.pow,Bi=gt.sign,
Zt=gt.log10,va=gt.log2,Of=(e,t=1)=>gt.sinh(e)*t,Ms=(e,t=1)=>gt.asinh(e/t),he=1/0;function qi(e){return(Zt((e^e>>31)-(e>>
31))|0)+1}function Fs(e,t,n){return Ht(nt(e,t),n)}function wa(e){return typeof e=="function"}function ne(e){return wa(e)?
e:()=>e}var Nf=()=>{},ba=e=>e,Sa=(e,t)=>t,Df=e=>null,ji=e=>!0,Ki=(e,t)=>e==t,Ff=/\\.\\d*?(?=9{6,}|0{6,})/gm,Cn=e=>{if(Ra(e)||
dn.has(e))return e;let t=\`\${e}\`,n=t.match(Ff);if(n==null)return e;let o=n[0].length-1;if(t.indexOf("e-")!=-1){let[l,i]=t.
split("e");return+\`\${Cn(l)}e\${i}\`}return _e(e,o)};function Mn(e,t){return Cn(_e(Cn(e/t))*t)}function Rl(e,t){return Cn(Tt(
Cn(e/t))*t)}function ka(e,t){return Cn(_t(Cn(e/t))*t)}function _e(e,t=0){if(Ra(e))return e;let n=10**t,o=e*n*(1+Number.EPSILON);
return Fe(o)/n}var dn=new Map;function xa(e){return((""+e).split(".")[1]||"").length}function Fo(e,t,n,o){let l=[],i=o.map(
xa);for(let a=t;a<n;a++){let c=He(a),d=_e(uo(e,a),c);for(let m=0;m<o.length;m++){let h=e==10?+\`\${o[m]}e\${a}\`:o[m]*d,v=(a>=
0?0:c)+(a>=i[m]?0:i[m]),_=e==10?h:_e(h,v);l.push(_),dn.set(_,v)}}return l}var Do={},Ks=[],co=[null,null],fn=Array.isArray,
Ra=Number.isInteger,Hf=e=>e===void 0;function Yi(e){return typeof e=="string"}function El(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function $f(e){return e!=null&&typeof e=="object"}var Vf=Object.getPrototypeOf(
Uint8Array),Ea="__proto__";function fo(e,t=El){let n;if(fn(e)){let o=e.find(l=>l!=null);if(fn(o)||t(o)){n=Array(e.length);
for(let l=0;l<e.length;l++)n[l]=fo(e[l],t)}else n=e.slice()}else if(e instanceof Vf)n=e.slice();else if(t(e)){n={};for(let o in e)
o!=Ea&&(n[o]=fo(e[o],t))}else n=e;return n}function Ce(e){let t=arguments;for(let n=1;n<t.length;n++){let o=t[n];for(let l in o)
l!=Ea&&(El(e[l])?Ce(e[l],fo(o[l])):e[l]=fo(o[l]))}return e}var If=0,Wf=1,zf=2;function Uf(e,t,n){for(let o=0,l,i=-1;o<t.
length;o++){let a=t[o];if(a>i){for(l=a-1;l>=0&&e[l]==null;)e[l--]=null;for(l=a+1;l<n&&e[l]==null;)e[i=l++]=null}}}function Gf(e,t){
if(jf(e)){let a=e[0].slice();for(let c=1;c<e.length;c++)a.push(...e[c].slice(1));return Kf(a[0])||(a=qf(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let d=e[a][0],m=d.length;for(let h=0;h<m;h++)n.add(d[h])}let o=[Array.from(n).sort((a,c)=>a-
c)],l=o[0].length,i=new Map;for(let a=0;a<l;a++)i.set(o[0][a],a);for(let a=0;a<e.length;a++){let c=e[a],d=c[0];for(let m=1;m<
c.length;m++){let h=c[m],v=Array(l).fill(void 0),_=t?t[a][m]:Wf,y=[];for(let b=0;b<h.length;b++){let M=h[b],P=i.get(d[b]);
M===null?_!=If&&(v[P]=M,_==zf&&y.push(P)):v[P]=M}Uf(v,y,l),o.push(v)}}return o}var Bf=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function qf(e){let t=e[0],n=t.length,o=Array(n);for(let i=0;i<o.length;i++)o[i]=i;o.sort(
(i,a)=>t[i]-t[a]);let l=[];for(let i=0;i<e.length;i++){let a=e[i],c=Array(n);for(let d=0;d<n;d++)c[d]=a[o[d]];l.push(c)}
return l}function jf(e){let t=e[0][0],n=t.length;for(let o=1;o<e.length;o++){let l=e[o][0];if(l.length!=n)return!1;if(l!=
t){for(let i=0;i<n;i++)if(l[i]!=t[i])return!1}}return!0}function Kf(e,t=100){let n=e.length;if(n<=1)return!0;let o=0,l=n-
1;for(;o<=l&&e[o]==null;)o++;for(;l>=o&&e[l]==null;)l--;if(l<=o)return!0;let i=nt(1,_t((l-o+1)/t));for(let a=e[o],c=o+i;c<=
l;c+=i){let d=e[c];if(d!=null){if(d<=a)return!1;a=d}}return!0}var Ta=["January","February","March","April","May","June",
"July","August","September","October","November","December"],Ma=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function Pa(e){return e.slice(0,3)}var Yf=Ma.map(Pa),Jf=Ta.map(Pa),Qf={MMMM:Ta,MMM:Jf,WWWW:Ma,WWW:Yf};function Ao(e){
return(e<10?"0":"")+e}function Zf(e){return(e<10?"00":e<100?"0":"")+e}var Xf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Ao(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Ao(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Ao(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Ao(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Ao(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>Zf(e.getMilliseconds())};function Ys(e,t){t=t||Qf;let n=[],o=/\\{([a-z]+)\\}|[^{]+/gi,l;for(;l=o.exec(
e);)n.push(l[0][0]=="{"?Xf[l[1]]:l[0]);return i=>{let a="";for(let c=0;c<n.length;c++)a+=typeof n[c]=="string"?n[c]:n[c](
i,t);return a}}var ed=new Intl.DateTimeFormat().resolvedOptions().timeZone;function td(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==ed?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var Aa=e=>e%1==0,Sl=[1,2,2.5,5],nd=Fo(10,-32,0,Sl),La=Fo(10,0,32,Sl),od=La.filter(Aa),Pn=nd.concat(
La),Js=\`
\`,Ca="{YYYY}",Ji=Js+Ca,Oa="{M}/{D}",Oo=Js+Oa,gl=Oo+"/{YY}",Na="{aa}",ld="{h}:{mm}",io=ld+Na,Qi=Js+io,Zi=":{ss}",fe=null;
function Da(e){let t=e*1e3,n=t*60,o=n*60,l=o*24,i=l*30,a=l*365,d=(e==1?Fo(10,0,3,Sl).filter(Aa):Fo(10,-3,0,Sl)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,l,l*2,l*3,l*4,l*5,l*6,l*7,l*8,l*9,l*10,l*15,i,i*2,i*
3,i*4,i*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),m=[[a,Ca,fe,fe,fe,fe,fe,fe,1],[l*28,"{MMM}",Ji,fe,fe,fe,fe,fe,1],[l,Oa,Ji,fe,
fe,fe,fe,fe,1],[o,"{h}"+Na,gl,fe,Oo,fe,fe,fe,1],[n,io,gl,fe,Oo,fe,fe,fe,1],[t,Zi,gl+" "+io,fe,Oo+" "+io,fe,Qi,fe,1],[e,Zi+
".{fff}",gl+" "+io,fe,Oo+" "+io,fe,Qi,fe,1]];function h(v){return(_,y,b,M,P,C)=>{let S=[],A=P>=a,x=P>=i&&P<a,Y=v(b),F=_e(
Y*e,3),Q=Ps(Y.getFullYear(),A?0:Y.getMonth(),x||A?1:Y.getDate()),G=_e(Q*e,3);if(x||A){let X=x?P/i:0,U=A?P/a:0,T=F==G?F:_e(
Ps(Q.getFullYear()+U,Q.getMonth()+X,1)*e,3),B=new Date(Fe(T/e)),O=B.getFullYear(),j=B.getMonth();for(let z=0;T<=M;z++){let oe=Ps(
O+U*z,j+X*z,1),W=oe-v(_e(oe*e,3));T=_e((+oe+W)*e,3),T<=M&&S.push(T)}}else{let X=P>=l?l:P,U=_t(b)-_t(F),T=G+U+Rl(F-G,X);S.
push(T);let B=v(T),O=B.getHours()+B.getMinutes()/n+B.getSeconds()/o,j=P/o,z=_.axes[y]._space,oe=C/z;for(;T=_e(T+P,e==1?0:
3),!(T>M);)if(j>1){let W=_t(_e(O+j,6))%24,le=v(T).getHours()-W;le>1&&(le=-1),T-=le*o,O=(O+j)%24;let de=S[S.length-1];_e(
(T-de)/P,3)*oe>=.7&&S.push(T)}else S.push(T)}return S}}return[d,m,h]}var[sd,rd,id]=Da(1),[ad,ud,cd]=Da(.001);Fo(2,-53,53,
[1]);function Xi(e,t){return e.map(n=>n.map((o,l)=>l==0||l==8||o==null?o:t(l==1||n[8]==0?o:n[1]+o)))}function ea(e,t){return(n,o,l,i,a)=>{
let c=t.find(b=>a>=b[0])||t[t.length-1],d,m,h,v,_,y;return o.map(b=>{let M=e(b),P=M.getFullYear(),C=M.getMonth(),S=M.getDate(),
A=M.getHours(),x=M.getMinutes(),Y=M.getSeconds(),F=P!=d&&c[2]||C!=m&&c[3]||S!=h&&c[4]||A!=v&&c[5]||x!=_&&c[6]||Y!=y&&c[7]||
c[1];return d=P,m=C,h=S,v=A,_=x,y=Y,F(M)})}}function fd(e,t){let n=Ys(t);return(o,l,i,a,c)=>l.map(d=>n(e(d)))}function Ps(e,t,n){
return new Date(e,t,n)}function ta(e,t){return t(e)}var dd="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function na(e,t){return(n,o,l,i)=>i==
null?Us:t(e(o))}function pd(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function md(e,t){return e.series[t].fill(e,t)}var hd={show:!0,live:!0,isolate:!1,mount:Nf,markers:{show:!0,width:2,stroke:pd,
fill:md,dash:"solid"},idx:null,idxs:null,values:[]};function _d(e,t){let n=e.cursor.points,o=Et(),l=n.size(e,t);ke(o,Lo,
l),ke(o,Co,l);let i=l/-2;ke(o,"marginLeft",i),ke(o,"marginTop",i);let a=n.width(e,t,l);return a&&ke(o,"borderWidth",a),o}
function gd(e,t){let n=e.series[t].points;return n._fill||n._stroke}function yd(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function vd(e,t){return e.series[t].points.size}var As=[0,0];function wd(e,t,n){return As[0]=t,As[1]=n,As}function yl(e,t,n,o=!0){
return l=>{l.button==0&&(!o||l.target==t)&&n(l)}}function Ls(e,t,n,o=!0){return l=>{(!o||l.target==t)&&n(l)}}var bd={show:!0,
x:!0,y:!0,lock:!1,move:wd,points:{one:!1,show:_d,size:vd,width:0,stroke:yd,fill:gd},bind:{mousedown:yl,mouseup:yl,click:yl,
dblclick:yl,mousemove:Ls,mouseleave:Ls,mouseenter:Ls},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,o,l)=>o-l,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Fa={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Qs=Ce({},Fa,
{filter:Sa}),Ha=Ce({},Qs,{size:10}),$a=Ce({},Fa,{show:!1}),Zs='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Va="bold "+Zs,Ia=1.5,oa={show:!0,scale:"x",stroke:zs,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Va,
side:2,grid:Qs,ticks:Ha,border:$a,font:Zs,lineGap:Ia,rotate:0},Sd="Value",kd="Time",la={show:!0,scale:"x",auto:!1,sorted:1,
min:he,max:-he,idxs:[]};function xd(e,t,n,o,l){return t.map(i=>i==null?"":js(i))}function Rd(e,t,n,o,l,i,a){let c=[],d=dn.
get(l)||0;n=a?n:_e(Rl(n,l),d);for(let m=n;m<=o;m=_e(m+l,d))c.push(Object.is(m,-0)?0:m);return c}function Hs(e,t,n,o,l,i,a){
let c=[],d=e.scales[e.axes[t].scale].log,m=d==10?Zt:va,h=_t(m(n));l=uo(d,h),d==10&&(l=Pn[Ft(l,Pn)]);let v=n,_=l*d;d==10&&
(_=Pn[Ft(_,Pn)]);do c.push(v),v=v+l,d==10&&!dn.has(v)&&(v=_e(v,dn.get(l))),v>=_&&(l=v,_=l*d,d==10&&(_=Pn[Ft(_,Pn)]));while(v<=
o);return c}function Ed(e,t,n,o,l,i,a){let d=e.scales[e.axes[t].scale].asinh,m=o>d?Hs(e,t,nt(d,n),o,l):[d],h=o>=0&&n<=0?
[0]:[];return(n<-d?Hs(e,t,nt(d,-o),-n,l):[d]).reverse().map(_=>-_).concat(h,m)}var Wa=/./,Td=/[12357]/,Md=/[125]/,sa=/1/,
$s=(e,t,n,o)=>e.map((l,i)=>t==4&&l==0||i%o==0&&n.test(l.toExponential()[l<0?1:0])?l:null);function Pd(e,t,n,o,l){let i=e.
axes[n],a=i.scale,c=e.scales[a],d=e.valToPos,m=i._space,h=d(10,a),v=d(9,a)-h>=m?Wa:d(7,a)-h>=m?Td:d(5,a)-h>=m?Md:sa;if(v==
sa){let _=He(d(1,a)-h);if(_<m)return $s(t.slice().reverse(),c.distr,v,Tt(m/_)).reverse()}return $s(t,c.distr,v,1)}function Ad(e,t,n,o,l){
let i=e.axes[n],a=i.scale,c=i._space,d=e.valToPos,m=He(d(1,a)-d(2,a));return m<c?$s(t.slice().reverse(),3,Wa,Tt(c/m)).reverse():
t}function Ld(e,t,n,o){return o==null?Us:t==null?"":js(t)}var ra={show:!0,scale:"y",stroke:zs,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Va,side:3,grid:Qs,ticks:Ha,border:$a,font:Zs,lineGap:Ia,rotate:0};function Cd(e,t){let n=3+
(e||1)*2;return _e(n*t,3)}function Od(e,t){let{scale:n,idxs:o}=e.series[0],l=e._data[0],i=e.valToPos(l[o[0]],n,!0),a=e.valToPos(
l[o[1]],n,!0),c=He(a-i),d=e.series[t],m=c/(d.points.space*ue);return o[1]-o[0]<=m}var ia={scale:null,auto:!0,sorted:0,min:he,
max:-he},za=(e,t,n,o,l)=>l,aa={show:!0,auto:!0,sorted:0,gaps:za,alpha:1,facets:[Ce({},ia,{scale:"x"}),Ce({},ia,{scale:"y"})]},
ua={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:za,alpha:1,points:{show:Od,filter:null},values:null,min:he,max:-he,
idxs:[],path:null,clip:null};function Nd(e,t,n,o,l){return n/10}var Ua={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Dd=Ce({},Ua,{time:!1,ori:1}),ca={};function Ga(e,t){let n=ca[e];return n||(n={key:e,plots:[],sub(o){
n.plots.push(o)},unsub(o){n.plots=n.plots.filter(l=>l!=o)},pub(o,l,i,a,c,d,m){for(let h=0;h<n.plots.length;h++)n.plots[h]!=
l&&n.plots[h].pub(o,l,i,a,c,d,m)}},e!=null&&(ca[e]=n)),n}var po=1,Vs=2;function On(e,t,n){let o=e.mode,l=e.series[t],i=o==
2?e._data[t]:e._data,a=e.scales,c=e.bbox,d=i[0],m=o==2?i[1]:i[t],h=o==2?a[l.facets[0].scale]:a[e.series[0].scale],v=o==2?
a[l.facets[1].scale]:a[l.scale],_=c.left,y=c.top,b=c.width,M=c.height,P=e.valToPosH,C=e.valToPosV;return h.ori==0?n(l,d,
m,h,v,P,C,_,y,b,M,Ml,ho,Al,qa,Ka):n(l,d,m,h,v,C,P,y,_,M,b,Pl,_o,tr,ja,Ya)}function Xs(e,t){let n=0,o=0,l=re(e.bands,Ks);
for(let i=0;i<l.length;i++){let a=l[i];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?
1:o==3?2:0]}function Fd(e,t,n,o,l){let i=e.mode,a=e.series[t],c=i==2?a.facets[1].scale:a.scale,d=e.scales[c];return l==-1?
d.min:l==1?d.max:d.distr==3?d.dir==1?d.min:d.max:0}function Xt(e,t,n,o,l,i){return On(e,t,(a,c,d,m,h,v,_,y,b,M,P)=>{let C=a.
pxRound,S=m.dir*(m.ori==0?1:-1),A=m.ori==0?ho:_o,x,Y;S==1?(x=n,Y=o):(x=o,Y=n);let F=C(v(c[x],m,M,y)),Q=C(_(d[x],h,P,b)),
G=C(v(c[Y],m,M,y)),X=C(_(i==1?h.max:h.min,h,P,b)),U=new Path2D(l);return A(U,G,X),A(U,F,X),A(U,F,Q),U})}function Tl(e,t,n,o,l,i){
let a=null;if(e.length>0){a=new Path2D;let c=t==0?Al:tr,d=n;for(let v=0;v<e.length;v++){let _=e[v];if(_[1]>_[0]){let y=_[0]-
d;y>0&&c(a,d,o,y,o+i),d=_[1]}}let m=n+l-d,h=10;m>0&&c(a,d,o-h/2,m,o+i+h)}return a}function Hd(e,t,n){let o=e[e.length-1];
o&&o[0]==t?o[1]=n:e.push([t,n])}function er(e,t,n,o,l,i,a){let c=[],d=e.length;for(let m=l==1?n:o;m>=n&&m<=o;m+=l)if(t[m]===
null){let v=m,_=m;if(l==1)for(;++m<=o&&t[m]===null;)_=m;else for(;--m>=n&&t[m]===null;)_=m;let y=i(e[v]),b=_==v?y:i(e[_]),
M=v-l;y=a<=0&&M>=0&&M<d?i(e[M]):y;let C=_+l;b=a>=0&&C>=0&&C<d?i(e[C]):b,b>=y&&c.push([y,b])}return c}function fa(e){return e==
0?ba:e==1?Fe:t=>Mn(t,e)}function Ba(e){let t=e==0?Ml:Pl,n=e==0?(l,i,a,c,d,m)=>{l.arcTo(i,a,c,d,m)}:(l,i,a,c,d,m)=>{l.arcTo(
a,i,d,c,m)},o=e==0?(l,i,a,c,d)=>{l.rect(i,a,c,d)}:(l,i,a,c,d)=>{l.rect(a,i,d,c)};return(l,i,a,c,d,m=0,h=0)=>{m==0&&h==0?
o(l,i,a,c,d):(m=Ht(m,c/2,d/2),h=Ht(h,c/2,d/2),t(l,i+m,a),n(l,i+c,a,i+c,a+d,m),n(l,i+c,a+d,i,a+d,h),n(l,i,a+d,i,a,h),n(l,
i,a,i+c,a,m),l.closePath())}}var Ml=(e,t,n)=>{e.moveTo(t,n)},Pl=(e,t,n)=>{e.moveTo(n,t)},ho=(e,t,n)=>{e.lineTo(t,n)},_o=(e,t,n)=>{
e.lineTo(n,t)},Al=Ba(0),tr=Ba(1),qa=(e,t,n,o,l,i)=>{e.arc(t,n,o,l,i)},ja=(e,t,n,o,l,i)=>{e.arc(n,t,o,l,i)},Ka=(e,t,n,o,l,i,a)=>{
e.bezierCurveTo(t,n,o,l,i,a)},Ya=(e,t,n,o,l,i,a)=>{e.bezierCurveTo(n,t,l,o,a,i)};function Ja(e){return(t,n,o,l,i)=>On(t,
n,(a,c,d,m,h,v,_,y,b,M,P)=>{let{pxRound:C,points:S}=a,A,x;m.ori==0?(A=Ml,x=qa):(A=Pl,x=ja);let Y=_e(S.width*ue,3),F=(S.size-
S.width)/2*ue,Q=_e(F*2,3),G=new Path2D,X=new Path2D,{left:U,top:T,width:B,height:O}=t.bbox;Al(X,U-Q,T-Q,B+Q*2,O+Q*2);let j=z=>{
if(d[z]!=null){let oe=C(v(c[z],m,M,y)),W=C(_(d[z],h,P,b));A(G,oe+F,W),x(G,oe,W,F,0,vl*2)}};if(i)i.forEach(j);else for(let z=o;z<=
l;z++)j(z);return{stroke:Y>0?G:null,fill:G,clip:X,flags:po|Vs}})}function Qa(e){return(t,n,o,l,i,a)=>{o!=l&&(i!=o&&a!=o&&
e(t,n,o),i!=l&&a!=l&&e(t,n,l),e(t,n,a))}}var $d=Qa(ho),Vd=Qa(_o);function Za(e){let t=re(e?.alignGaps,0);return(n,o,l,i)=>On(
n,o,(a,c,d,m,h,v,_,y,b,M,P)=>{[l,i]=kl(d,l,i);let C=a.pxRound,S=O=>C(v(O,m,M,y)),A=O=>C(_(O,h,P,b)),x,Y;m.ori==0?(x=ho,Y=
$d):(x=_o,Y=Vd);let F=m.dir*(m.ori==0?1:-1),Q={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:po},G=Q.stroke,
X=!1;if(i-l>=M*4){let O=V=>n.posToVal(V,m.key,!0),j=null,z=null,oe,W,ot,xe=S(c[F==1?l:i]),le=S(c[l]),de=S(c[i]),ee=O(F==
1?le+1:de-1);for(let V=F==1?l:i;V>=l&&V<=i;V+=F){let Oe=c[V],Re=(F==1?Oe<ee:Oe>ee)?xe:S(Oe),ce=d[V];Re==xe?ce!=null?(W=ce,
j==null?(x(G,Re,A(W)),oe=j=z=W):W<j?j=W:W>z&&(z=W)):ce===null&&(X=!0):(j!=null&&Y(G,xe,A(j),A(z),A(oe),A(W)),ce!=null?(W=
ce,x(G,Re,A(W)),j=z=oe=W):(j=z=null,ce===null&&(X=!0)),xe=Re,ee=O(xe+F))}j!=null&&j!=z&&ot!=xe&&Y(G,xe,A(j),A(z),A(oe),A(
W))}else for(let O=F==1?l:i;O>=l&&O<=i;O+=F){let j=d[O];j===null?X=!0:j!=null&&x(G,S(c[O]),A(j))}let[T,B]=Xs(n,o);if(a.fill!=
null||T!=0){let O=Q.fill=new Path2D(G),j=a.fillTo(n,o,a.min,a.max,T),z=A(j),oe=S(c[l]),W=S(c[i]);F==-1&&([W,oe]=[oe,W]),
x(O,W,z),x(O,oe,z)}if(!a.spanGaps){let O=[];X&&O.push(...er(c,d,l,i,F,S,t)),Q.gaps=O=a.gaps(n,o,l,i,O),Q.clip=Tl(O,m.ori,
y,b,M,P)}return B!=0&&(Q.band=B==2?[Xt(n,o,l,i,G,-1),Xt(n,o,l,i,G,1)]:Xt(n,o,l,i,G,B)),Q})}function Id(e){let t=re(e.align,
1),n=re(e.ascDesc,!1),o=re(e.alignGaps,0),l=re(e.extend,!1);return(i,a,c,d)=>On(i,a,(m,h,v,_,y,b,M,P,C,S,A)=>{[c,d]=kl(v,
c,d);let x=m.pxRound,{left:Y,width:F}=i.bbox,Q=le=>x(b(le,_,S,P)),G=le=>x(M(le,y,A,C)),X=_.ori==0?ho:_o,U={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:po},T=U.stroke,B=_.dir*(_.ori==0?1:-1),O=G(v[B==1?c:d]),j=Q(h[B==1?c:d]),z=j,
oe=j;l&&t==-1&&(oe=Y,X(T,oe,O)),X(T,j,O);for(let le=B==1?c:d;le>=c&&le<=d;le+=B){let de=v[le];if(de==null)continue;let ee=Q(
h[le]),V=G(de);t==1?X(T,ee,O):X(T,z,V),X(T,ee,V),O=V,z=ee}let W=z;l&&t==1&&(W=Y+F,X(T,W,O));let[ot,xe]=Xs(i,a);if(m.fill!=
null||ot!=0){let le=U.fill=new Path2D(T),de=m.fillTo(i,a,m.min,m.max,ot),ee=G(de);X(le,W,ee),X(le,oe,ee)}if(!m.spanGaps){
let le=[];le.push(...er(h,v,c,d,B,Q,o));let de=m.width*ue/2,ee=n||t==1?de:-de,V=n||t==-1?-de:de;le.forEach(Oe=>{Oe[0]+=ee,
Oe[1]+=V}),U.gaps=le=m.gaps(i,a,c,d,le),U.clip=Tl(le,_.ori,P,C,S,A)}return xe!=0&&(U.band=xe==2?[Xt(i,a,c,d,T,-1),Xt(i,a,
c,d,T,1)]:Xt(i,a,c,d,T,xe)),U})}function da(e,t,n,o,l,i,a=he){if(e.length>1){let c=null;for(let d=0,m=1/0;d<e.length;d++)
if(t[d]!==void 0){if(c!=null){let h=He(e[d]-e[c]);h<m&&(m=h,a=He(n(e[d],o,l,i)-n(e[c],o,l,i)))}c=d}}return a}function Wd(e){
e=e||Do;let t=re(e.size,[.6,he,1]),n=e.align||0,o=e.gap||0,l=e.radius;l=l==null?[0,0]:typeof l=="number"?[l,0]:l;let i=ne(
l),a=1-t[0],c=re(t[1],he),d=re(t[2],1),m=re(e.disp,Do),h=re(e.each,y=>{}),{fill:v,stroke:_}=m;return(y,b,M,P)=>On(y,b,(C,S,A,x,Y,F,Q,G,X,U,T)=>{
let B=C.pxRound,O=n,j=o*ue,z=c*ue,oe=d*ue,W,ot;x.ori==0?[W,ot]=i(y,b):[ot,W]=i(y,b);let xe=x.dir*(x.ori==0?1:-1),le=x.ori==
0?Al:tr,de=x.ori==0?h:(D,ge,Ne,Hn,hn,Vt,_n)=>{h(D,ge,Ne,hn,Hn,_n,Vt)},ee=re(y.bands,Ks).find(D=>D.series[0]==b),V=ee!=null?
ee.dir:0,Oe=C.fillTo(y,b,C.min,C.max,V),Qe=B(Q(Oe,Y,T,X)),Re,ce,Mt,at=U,Te=B(C.width*ue),$t=!1,jt=null,yt=null,nn=null,Nn=null;
v!=null&&(Te==0||_!=null)&&($t=!0,jt=v.values(y,b,M,P),yt=new Map,new Set(jt).forEach(D=>{D!=null&&yt.set(D,new Path2D)}),
Te>0&&(nn=_.values(y,b,M,P),Nn=new Map,new Set(nn).forEach(D=>{D!=null&&Nn.set(D,new Path2D)})));let{x0:Dn,size:go}=m;if(Dn!=
null&&go!=null){O=1,S=Dn.values(y,b,M,P),Dn.unit==2&&(S=S.map(Ne=>y.posToVal(G+Ne*U,x.key,!0)));let D=go.values(y,b,M,P);
go.unit==2?ce=D[0]*U:ce=F(D[0],x,U,G)-F(0,x,U,G),at=da(S,A,F,x,U,G,at),Mt=at-ce+j}else at=da(S,A,F,x,U,G,at),Mt=at*a+j,ce=
at-Mt;Mt<1&&(Mt=0),Te>=ce/2&&(Te=0),Mt<5&&(B=ba);let Io=Mt>0,pn=at-Mt-(Io?Te:0);ce=B(Fs(pn,oe,z)),Re=(O==0?ce/2:O==xe?0:
ce)-O*xe*((O==0?j/2:0)+(Io?Te/2:0));let Ze={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Fn=$t?null:new Path2D,
Kt=null;if(ee!=null)Kt=y.data[ee.series[1]];else{let{y0:D,y1:ge}=m;D!=null&&ge!=null&&(A=ge.values(y,b,M,P),Kt=D.values(
y,b,M,P))}let mn=W*ce,Z=ot*ce;for(let D=xe==1?M:P;D>=M&&D<=P;D+=xe){let ge=A[D];if(ge==null)continue;if(Kt!=null){let lt=Kt[D]??
0;if(ge-lt==0)continue;Qe=Q(lt,Y,T,X)}let Ne=x.distr!=2||m!=null?S[D]:D,Hn=F(Ne,x,U,G),hn=Q(re(ge,Oe),Y,T,X),Vt=B(Hn-Re),
_n=B(nt(hn,Qe)),ut=B(Ht(hn,Qe)),vt=_n-ut;if(ge!=null){let lt=ge<0?Z:mn,Pt=ge<0?mn:Z;$t?(Te>0&&nn[D]!=null&&le(Nn.get(nn[D]),
Vt,ut+_t(Te/2),ce,nt(0,vt-Te),lt,Pt),jt[D]!=null&&le(yt.get(jt[D]),Vt,ut+_t(Te/2),ce,nt(0,vt-Te),lt,Pt)):le(Fn,Vt,ut+_t(
Te/2),ce,nt(0,vt-Te),lt,Pt),de(y,b,D,Vt-Te/2,ut,ce+Te,vt)}}return Te>0?Ze.stroke=$t?Nn:Fn:$t||(Ze._fill=C.width==0?C._fill:
C._stroke??C._fill,Ze.width=0),Ze.fill=$t?yt:Fn,Ze})}function zd(e,t){let n=re(t?.alignGaps,0);return(o,l,i,a)=>On(o,l,(c,d,m,h,v,_,y,b,M,P,C)=>{
[i,a]=kl(m,i,a);let S=c.pxRound,A=W=>S(_(W,h,P,b)),x=W=>S(y(W,v,C,M)),Y,F,Q;h.ori==0?(Y=Ml,Q=ho,F=Ka):(Y=Pl,Q=_o,F=Ya);let G=h.
dir*(h.ori==0?1:-1),X=A(d[G==1?i:a]),U=X,T=[],B=[];for(let W=G==1?i:a;W>=i&&W<=a;W+=G)if(m[W]!=null){let xe=d[W],le=A(xe);
T.push(U=le),B.push(x(m[W]))}let O={stroke:e(T,B,Y,Q,F,S),fill:null,clip:null,band:null,gaps:null,flags:po},j=O.stroke,[
z,oe]=Xs(o,l);if(c.fill!=null||z!=0){let W=O.fill=new Path2D(j),ot=c.fillTo(o,l,c.min,c.max,z),xe=x(ot);Q(W,U,xe),Q(W,X,
xe)}if(!c.spanGaps){let W=[];W.push(...er(d,m,i,a,G,A,n)),O.gaps=W=c.gaps(o,l,i,a,W),O.clip=Tl(W,h.ori,b,M,P,C)}return oe!=
0&&(O.band=oe==2?[Xt(o,l,i,a,j,-1),Xt(o,l,i,a,j,1)]:Xt(o,l,i,a,j,oe)),O})}function Ud(e){return zd(Gd,e)}function Gd(e,t,n,o,l,i){
let a=e.length;if(a<2)return null;let c=new Path2D;if(n(c,e[0],t[0]),a==2)o(c,e[1],t[1]);else{let d=Array(a),m=Array(a-1),
h=Array(a-1),v=Array(a-1);for(let _=0;_<a-1;_++)h[_]=t[_+1]-t[_],v[_]=e[_+1]-e[_],m[_]=h[_]/v[_];d[0]=m[0];for(let _=1;_<
a-1;_++)m[_]===0||m[_-1]===0||m[_-1]>0!=m[_]>0?d[_]=0:(d[_]=3*(v[_-1]+v[_])/((2*v[_]+v[_-1])/m[_-1]+(v[_]+2*v[_-1])/m[_]),
isFinite(d[_])||(d[_]=0));d[a-1]=m[a-2];for(let _=0;_<a-1;_++)l(c,e[_]+v[_]/3,t[_]+d[_]*v[_]/3,e[_+1]-v[_]/3,t[_+1]-d[_+
1]*v[_]/3,e[_+1],t[_+1])}return c}var Is=new Set;function pa(){for(let e of Is)e.syncRect(!0)}mo&&(Ln(xf,ao,pa),Ln(Rf,ao,
pa,!0),Ln(wl,ao,()=>{Ye.pxRatio=ue}));var Bd=Za(),qd=Ja();function ma(e,t,n,o){return(o?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((i,a)=>Ws(i,a,t,n))}function jd(e,t){return e.map((n,o)=>o==0?{}:Ce({},t,n))}function Ws(e,t,n,o){
return Ce({},t==0?n:o,e)}function Xa(e,t,n){return t==null?co:[t,n]}var Kd=Xa;function Yd(e,t,n){return t==null?co:bl(t,
n,qs,!0)}function eu(e,t,n,o){return t==null?co:xl(t,n,e.scales[o].log,!1)}var Jd=eu;function tu(e,t,n,o){return t==null?
co:Bs(t,n,e.scales[o].log,!1)}var Qd=tu;function Zd(e,t,n,o,l){let i=nt(qi(e),qi(t)),a=t-e,c=Ft(l/o*a,n);do{let d=n[c],m=o*
d/a;if(m>=l&&i+(d<5?dn.get(d):0)<=17)return[d,m]}while(++c<n.length);return[0,0]}function ha(e){let t,n;return e=e.replace(
/(\\d+)px/,(o,l)=>(t=Fe((n=+l)*ue))+"px"),[e,t,n]}function Xd(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=_e(t[2]*ue,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ye(e,t,n){let o={mode:re(e.mode,1)},l=o.mode;function i(r,u,f,p){
let g=u.valToPct(r);return p+f*(u.dir==-1?1-g:g)}function a(r,u,f,p){let g=u.valToPct(r);return p+f*(u.dir==-1?g:1-g)}function c(r,u,f,p){
return u.ori==0?i(r,u,f,p):a(r,u,f,p)}o.valToPosH=i,o.valToPosV=a;let d=!1;o.status=0;let m=o.root=Et(sf);if(e.id!=null&&
(m.id=e.id),ht(m,e.class),e.title){let r=Et(uf,m);r.textContent=e.title}let h=Dt("canvas"),v=o.ctx=h.getContext("2d"),_=Et(
cf,m);Ln("click",_,r=>{r.target===b&&(we!=Kn||Ee!=Yn)&&je.click(o,r)},!0);let y=o.under=Et(ff,_);_.appendChild(h);let b=o.
over=Et(df,_);e=fo(e);let M=+re(e.pxAlign,1),P=fa(M);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(o,e)||e)});let C=e.ms||
.001,S=o.series=l==1?ma(e.series||[],la,ua,!1):jd(e.series||[null],aa),A=o.axes=ma(e.axes||[],oa,ra,!0),x=o.scales={},Y=o.
bands=e.bands||[];Y.forEach(r=>{r.fill=ne(r.fill||null),r.dir=re(r.dir,-1)});let F=l==2?S[1].facets[0].scale:S[0].scale,
Q={axes:$u,series:Ou},G=(e.drawOrder||["axes","series"]).map(r=>Q[r]);function X(r){let u=r.distr==3?f=>Zt(f>0?f:r.clamp(
o,f,r.min,r.max,r.key)):r.distr==4?f=>Ms(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let p=u(f),{_min:g,_max:w}=r,
k=w-g;return(p-g)/k}}function U(r){let u=x[r];if(u==null){let f=(e.scales||Do)[r]||Do;if(f.from!=null){U(f.from);let p=Ce(
{},x[f.from],f,{key:r});p.valToPct=X(p),x[r]=p}else{u=x[r]=Ce({},r==F?Ua:Dd,f),u.key=r;let p=u.time,g=u.range,w=fn(g);if((r!=
F||l==2&&!p)&&(w&&(g[0]==null||g[1]==null)&&(g={min:g[0]==null?Ui:{mode:1,hard:g[0],soft:g[0]},max:g[1]==null?Ui:{mode:1,
hard:g[1],soft:g[1]}},w=!1),!w&&El(g))){let k=g;g=(R,E,L)=>E==null?co:bl(E,L,k)}u.range=ne(g||(p?Kd:r==F?u.distr==3?Jd:u.
distr==4?Qd:Xa:u.distr==3?eu:u.distr==4?tu:Yd)),u.auto=ne(w?!1:u.auto),u.clamp=ne(u.clamp||Nd),u._min=u._max=null,u.valToPct=
X(u)}}}U("x"),U("y"),l==1&&S.forEach(r=>{U(r.scale)}),A.forEach(r=>{U(r.scale)});for(let r in e.scales)U(r);let T=x[F],B=T.
distr,O,j;T.ori==0?(ht(m,rf),O=i,j=a):(ht(m,af),O=a,j=i);let z={};for(let r in x){let u=x[r];(u.min!=null||u.max!=null)&&
(z[r]={min:u.min,max:u.max},u.min=u.max=null)}let oe=e.tzDate||(r=>new Date(Fe(r/C))),W=e.fmtDate||Ys,ot=C==1?id(oe):cd(
oe),xe=ea(oe,Xi(C==1?rd:ud,W)),le=na(oe,ta(dd,W)),de=[],ee=o.legend=Ce({},hd,e.legend),V=o.cursor=Ce({},bd,{drag:{y:l==2}},
e.cursor),Oe=ee.show,Qe=V.show,Re=ee.markers;ee.idxs=de,Re.width=ne(Re.width),Re.dash=ne(Re.dash),Re.stroke=ne(Re.stroke),
Re.fill=ne(Re.fill);let ce,Mt,at,Te=[],$t=[],jt,yt=!1,nn={};if(ee.live){let r=S[1]?S[1].values:null;yt=r!=null,jt=yt?r(o,
1,0):{_:0};for(let u in jt)nn[u]=Us}if(Oe)if(ce=Dt("table",yf,m),at=Dt("tbody",null,ce),ee.mount(o,ce),yt){Mt=Dt("thead",
null,ce,at);let r=Dt("tr",null,Mt);Dt("th",null,r);for(var Nn in jt)Dt("th",Ai,r).textContent=Nn}else ht(ce,wf),ee.live&&
ht(ce,vf);let Dn={show:!0},go={show:!1};function Io(r,u){if(u==0&&(yt||!ee.live||l==2))return co;let f=[],p=Dt("tr",bf,at,
at.childNodes[u]);ht(p,r.class),r.show||ht(p,An);let g=Dt("th",null,p);if(Re.show){let R=Et(Sf,g);if(u>0){let E=Re.width(
o,u);E&&(R.style.border=E+"px "+Re.dash(o,u)+" "+Re.stroke(o,u)),R.style.background=Re.fill(o,u)}}let w=Et(Ai,g);r.label instanceof
HTMLElement?w.appendChild(r.label):w.textContent=r.label,u>0&&(Re.show||(w.style.color=r.width>0?Re.stroke(o,u):Re.fill(
o,u)),Ze("click",g,R=>{if(V._lock)return;yn(R);let E=S.indexOf(r);if((R.ctrlKey||R.metaKey)!=ee.isolate){let L=S.some((N,H)=>H>
0&&H!=E&&N.show);S.forEach((N,H)=>{H>0&&Wt(H,L?H==E?Dn:go:Dn,!0,Le.setSeries)})}else Wt(E,{show:!r.show},!0,Le.setSeries)},
!1),Vn&&Ze(Ni,g,R=>{V._lock||(yn(R),Wt(S.indexOf(r),Qn,!0,Le.setSeries))},!1));for(var k in jt){let R=Dt("td",kf,p);R.textContent=
"--",f.push(R)}return[p,f]}let pn=new Map;function Ze(r,u,f,p=!0){let g=pn.get(u)||{},w=V.bind[r](o,u,f,p);w&&(Ln(r,u,g[r]=
w),pn.set(u,g))}function Fn(r,u,f){let p=pn.get(u)||{};for(let g in p)(r==null||g==r)&&(Ds(g,u,p[g]),delete p[g]);r==null&&
pn.delete(u)}let Kt=0,mn=0,Z=0,D=0,ge=0,Ne=0,Hn=ge,hn=Ne,Vt=Z,_n=D,ut=0,vt=0,lt=0,Pt=0;o.bbox={};let Cl=!1,Wo=!1,$n=!1,gn=!1,
zo=!1,wt=!1;function Ol(r,u,f){(f||r!=o.width||u!=o.height)&&lr(r,u),Gn(!1),$n=!0,Wo=!0,Bn()}function lr(r,u){o.width=Kt=
Z=r,o.height=mn=D=u,ge=Ne=0,Eu(),Tu();let f=o.bbox;ut=f.left=Mn(ge*ue,.5),vt=f.top=Mn(Ne*ue,.5),lt=f.width=Mn(Z*ue,.5),Pt=
f.height=Mn(D*ue,.5)}let ku=3;function xu(){let r=!1,u=0;for(;!r;){u++;let f=Fu(u),p=Hu(u);r=u==ku||f&&p,r||(lr(o.width,
o.height),Wo=!0)}}function Ru({width:r,height:u}){Ol(r,u)}o.setSize=Ru;function Eu(){let r=!1,u=!1,f=!1,p=!1;A.forEach((g,w)=>{
if(g.show&&g._show){let{side:k,_size:R}=g,E=k%2,L=g.label!=null?g.labelSize:0,N=R+L;N>0&&(E?(Z-=N,k==3?(ge+=N,p=!0):f=!0):
(D-=N,k==0?(Ne+=N,r=!0):u=!0))}}),vn[0]=r,vn[1]=f,vn[2]=u,vn[3]=p,Z-=on[1]+on[3],ge+=on[3],D-=on[2]+on[0],Ne+=on[0]}function Tu(){
let r=ge+Z,u=Ne+D,f=ge,p=Ne;function g(w,k){switch(w){case 1:return r+=k,r-k;case 2:return u+=k,u-k;case 3:return f-=k,f+
k;case 0:return p-=k,p+k}}A.forEach((w,k)=>{if(w.show&&w._show){let R=w.side;w._pos=g(R,w._size),w.label!=null&&(w._lpos=
g(R,w.labelSize))}})}if(V.dataIdx==null){let r=V.hover,u=r.skip=new Set(r.skip??[]);u.add(void 0);let f=r.prox=ne(r.prox),
p=r.bias??=0;V.dataIdx=(g,w,k,R)=>{if(w==0)return k;let E=k,L=f(g,w,k,R)??he,N=L>=0&&L<he,H=T.ori==0?Z:D,K=V.left,ie=t[0],
se=t[w];if(u.has(se[k])){E=null;let te=null,q=null,I;if(p==0||p==-1)for(I=k;te==null&&I-- >0;)u.has(se[I])||(te=I);if(p==
0||p==1)for(I=k;q==null&&I++<se.length;)u.has(se[I])||(q=I);if(te!=null||q!=null)if(N){let Se=te==null?-1/0:O(ie[te],T,H,
0),Me=q==null?1/0:O(ie[q],T,H,0),Ue=K-Se,pe=Me-K;Ue<=pe?Ue<=L&&(E=te):pe<=L&&(E=q)}else E=q==null?te:te==null?q:k-te<=q-
k?te:q}else N&&He(K-O(ie[k],T,H,0))>L&&(E=null);return E}}let yn=r=>{V.event=r};V.idxs=de,V._lock=!1;let Je=V.points;Je.
show=ne(Je.show),Je.size=ne(Je.size),Je.stroke=ne(Je.stroke),Je.width=ne(Je.width),Je.fill=ne(Je.fill);let It=o.focus=Ce(
{},e.focus||{alpha:.3},V.focus),Vn=It.prox>=0,In=Vn&&Je.one,bt=[],Wn=[],zn=[];function sr(r,u){let f=Je.show(o,u);if(f instanceof
HTMLElement)return ht(f,gf),ht(f,r.class),qt(f,-10,-10,Z,D),b.insertBefore(f,bt[u]),f}function rr(r,u){if(l==1||u>0){let f=l==
1&&x[r.scale].time,p=r.value;r.value=f?Yi(p)?na(oe,ta(p,W)):p||le:p||Ld,r.label=r.label||(f?kd:Sd)}if(In||u>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||Bd||Df,r.fillTo=ne(r.fillTo||Fd),r.pxAlign=+re(r.pxAlign,M),r.pxRound=fa(r.pxAlign),
r.stroke=ne(r.stroke||null),r.fill=ne(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=Cd(nt(1,r.width),1),p=r.
points=Ce({},{size:f,width:nt(1,f*.2),stroke:r.stroke,space:f*2,paths:qd,_stroke:null,_fill:null},r.points);p.show=ne(p.
show),p.filter=ne(p.filter),p.fill=ne(p.fill),p.stroke=ne(p.stroke),p.paths=ne(p.paths),p.pxAlign=r.pxAlign}if(Oe){let f=Io(
r,u);Te.splice(u,0,f[0]),$t.splice(u,0,f[1]),ee.values.push(null)}if(Qe){de.splice(u,0,null);let f=null;In?u==0&&(f=sr(r,
u)):u>0&&(f=sr(r,u)),bt.splice(u,0,f),Wn.splice(u,0,0),zn.splice(u,0,0)}ze("addSeries",u)}function Mu(r,u){u=u??S.length,
r=l==1?Ws(r,u,la,ua):Ws(r,u,{},aa),S.splice(u,0,r),rr(S[u],u)}o.addSeries=Mu;function Pu(r){if(S.splice(r,1),Oe){ee.values.
splice(r,1),$t.splice(r,1);let u=Te.splice(r,1)[0];Fn(null,u.firstChild),u.remove()}Qe&&(de.splice(r,1),bt.splice(r,1)[0].
remove(),Wn.splice(r,1),zn.splice(r,1)),ze("delSeries",r)}o.delSeries=Pu;let vn=[!1,!1,!1,!1];function Au(r,u){if(r._show=
r.show,r.show){let f=r.side%2,p=x[r.scale];p==null&&(r.scale=f?S[1].scale:F,p=x[r.scale]);let g=p.time;r.size=ne(r.size),
r.space=ne(r.space),r.rotate=ne(r.rotate),fn(r.incrs)&&r.incrs.forEach(k=>{!dn.has(k)&&dn.set(k,xa(k))}),r.incrs=ne(r.incrs||
(p.distr==2?od:g?C==1?sd:ad:Pn)),r.splits=ne(r.splits||(g&&p.distr==1?ot:p.distr==3?Hs:p.distr==4?Ed:Rd)),r.stroke=ne(r.
stroke),r.grid.stroke=ne(r.grid.stroke),r.ticks.stroke=ne(r.ticks.stroke),r.border.stroke=ne(r.border.stroke);let w=r.values;
r.values=fn(w)&&!fn(w[0])?ne(w):g?fn(w)?ea(oe,Xi(w,W)):Yi(w)?fd(oe,w):w||xe:w||xd,r.filter=ne(r.filter||(p.distr>=3&&p.log==
10?Pd:p.distr==3&&p.log==2?Ad:Sa)),r.font=ha(r.font),r.labelFont=ha(r.labelFont),r._size=r.size(o,null,u,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(vn[u]=!0,r._el=Et(pf,_))}}function yo(r,u,f,p){let[g,w,k,R]=f,E=u%
2,L=0;return E==0&&(R||w)&&(L=u==0&&!g||u==2&&!k?Fe(oa.size/3):0),E==1&&(g||k)&&(L=u==1&&!w||u==3&&!R?Fe(ra.size/2):0),L}
let ir=o.padding=(e.padding||[yo,yo,yo,yo]).map(r=>ne(re(r,yo))),on=o._padding=ir.map((r,u)=>r(o,u,vn,0)),qe,$e=null,Ve=null,
Uo=l==1?S[0].idxs:null,At=null,vo=!1;function ar(r,u){if(t=r??[],o.data=o._data=t,l==2){qe=0;for(let f=1;f<S.length;f++)
qe+=t[f][0].length}else{t.length==0&&(o.data=o._data=t=[[]]),At=t[0],qe=At.length;let f=t;if(B==2){f=t.slice();let p=f[0]=
Array(qe);for(let g=0;g<qe;g++)p[g]=g}o._data=t=f}if(Gn(!0),ze("setData"),B==2&&($n=!0),u!==!1){let f=T;f.auto(o,vo)?Nl():
sn(F,f.min,f.max),gn=gn||V.left>=0,wt=!0,Bn()}}o.setData=ar;function Nl(){vo=!0;let r,u;l==1&&(qe>0?($e=Uo[0]=0,Ve=Uo[1]=
qe-1,r=t[0][$e],u=t[0][Ve],B==2?(r=$e,u=Ve):r==u&&(B==3?[r,u]=xl(r,r,T.log,!1):B==4?[r,u]=Bs(r,r,T.log,!1):T.time?u=r+Fe(
86400/C):[r,u]=bl(r,u,qs,!0))):($e=Uo[0]=r=null,Ve=Uo[1]=u=null)),sn(F,r,u)}let Go,Un,Dl,Fl,Hl,$l,Vl,Il,Wl,st;function ur(r,u,f,p,g,w){
r??=Ci,f??=Ks,p??="butt",g??=Ci,w??="round",r!=Go&&(v.strokeStyle=Go=r),g!=Un&&(v.fillStyle=Un=g),u!=Dl&&(v.lineWidth=Dl=
u),w!=Hl&&(v.lineJoin=Hl=w),p!=$l&&(v.lineCap=$l=p),f!=Fl&&v.setLineDash(Fl=f)}function cr(r,u,f,p){u!=Un&&(v.fillStyle=
Un=u),r!=Vl&&(v.font=Vl=r),f!=Il&&(v.textAlign=Il=f),p!=Wl&&(v.textBaseline=Wl=p)}function zl(r,u,f,p,g=0){if(p.length>0&&
r.auto(o,vo)&&(u==null||u.min==null)){let w=re($e,0),k=re(Ve,p.length-1),R=f.min==null?Pf(p,w,k,g,r.distr==3):[f.min,f.max];
r.min=Ht(r.min,f.min=R[0]),r.max=nt(r.max,f.max=R[1])}}let fr={min:null,max:null};function Lu(){for(let p in x){let g=x[p];
z[p]==null&&(g.min==null||z[F]!=null&&g.auto(o,vo))&&(z[p]=fr)}for(let p in x){let g=x[p];z[p]==null&&g.from!=null&&z[g.
from]!=null&&(z[p]=fr)}z[F]!=null&&Gn(!0);let r={};for(let p in z){let g=z[p];if(g!=null){let w=r[p]=fo(x[p],$f);if(g.min!=
null)Ce(w,g);else if(p!=F||l==2)if(qe==0&&w.from==null){let k=w.range(o,null,null,p);w.min=k[0],w.max=k[1]}else w.min=he,
w.max=-he}}if(qe>0){S.forEach((p,g)=>{if(l==1){let w=p.scale,k=z[w];if(k==null)return;let R=r[w];if(g==0){let E=R.range(
o,R.min,R.max,w);R.min=E[0],R.max=E[1],$e=Ft(R.min,t[0]),Ve=Ft(R.max,t[0]),Ve-$e>1&&(t[0][$e]<R.min&&$e++,t[0][Ve]>R.max&&
Ve--),p.min=At[$e],p.max=At[Ve]}else p.show&&p.auto&&zl(R,k,p,t[g],p.sorted);p.idxs[0]=$e,p.idxs[1]=Ve}else if(g>0&&p.show&&
p.auto){let[w,k]=p.facets,R=w.scale,E=k.scale,[L,N]=t[g],H=r[R],K=r[E];H!=null&&zl(H,z[R],w,L,w.sorted),K!=null&&zl(K,z[E],
k,N,k.sorted),p.min=k.min,p.max=k.max}});for(let p in r){let g=r[p],w=z[p];if(g.from==null&&(w==null||w.min==null)){let k=g.
range(o,g.min==he?null:g.min,g.max==-he?null:g.max,p);g.min=k[0],g.max=k[1]}}}for(let p in r){let g=r[p];if(g.from!=null){
let w=r[g.from];if(w.min==null)g.min=g.max=null;else{let k=g.range(o,w.min,w.max,p);g.min=k[0],g.max=k[1]}}}let u={},f=!1;
for(let p in r){let g=r[p],w=x[p];if(w.min!=g.min||w.max!=g.max){w.min=g.min,w.max=g.max;let k=w.distr;w._min=k==3?Zt(w.
min):k==4?Ms(w.min,w.asinh):k==100?w.fwd(w.min):w.min,w._max=k==3?Zt(w.max):k==4?Ms(w.max,w.asinh):k==100?w.fwd(w.max):w.
max,u[p]=f=!0}}if(f){S.forEach((p,g)=>{l==2?g>0&&u.y&&(p._paths=null):u[p.scale]&&(p._paths=null)});for(let p in u)$n=!0,
ze("setScale",p);Qe&&V.left>=0&&(gn=wt=!0)}for(let p in z)z[p]=null}function Cu(r){let u=Fs($e-1,0,qe-1),f=Fs(Ve+1,0,qe-
1);for(;r[u]==null&&u>0;)u--;for(;r[f]==null&&f<qe-1;)f++;return[u,f]}function Ou(){if(qe>0){let r=S.some(u=>u._focus)&&
st!=It.alpha;r&&(v.globalAlpha=st=It.alpha),S.forEach((u,f)=>{if(f>0&&u.show&&(dr(f,!1),dr(f,!0),u._paths==null)){let p=st;
st!=u.alpha&&(v.globalAlpha=st=u.alpha);let g=l==2?[0,t[f][0].length-1]:Cu(t[f]);u._paths=u.paths(o,f,g[0],g[1]),st!=p&&
(v.globalAlpha=st=p)}}),S.forEach((u,f)=>{if(f>0&&u.show){let p=st;st!=u.alpha&&(v.globalAlpha=st=u.alpha),u._paths!=null&&
pr(f,!1);{let g=u._paths!=null?u._paths.gaps:null,w=u.points.show(o,f,$e,Ve,g),k=u.points.filter(o,f,w,g);(w||k)&&(u.points.
_paths=u.points.paths(o,f,$e,Ve,k),pr(f,!0))}st!=p&&(v.globalAlpha=st=p),ze("drawSeries",f)}}),r&&(v.globalAlpha=st=1)}}
function dr(r,u){let f=u?S[r].points:S[r];f._stroke=f.stroke(o,r),f._fill=f.fill(o,r)}function pr(r,u){let f=u?S[r].points:
S[r],{stroke:p,fill:g,clip:w,flags:k,_stroke:R=f._stroke,_fill:E=f._fill,_width:L=f.width}=f._paths;L=_e(L*ue,3);let N=null,
H=L%2/2;u&&E==null&&(E=L>0?"#fff":R);let K=f.pxAlign==1&&H>0;if(K&&v.translate(H,H),!u){let ie=ut-L/2,se=vt-L/2,te=lt+L,
q=Pt+L;N=new Path2D,N.rect(ie,se,te,q)}u?Ul(R,L,f.dash,f.cap,E,p,g,k,w):Nu(r,R,L,f.dash,f.cap,E,p,g,k,N,w),K&&v.translate(
-H,-H)}function Nu(r,u,f,p,g,w,k,R,E,L,N){let H=!1;E!=0&&Y.forEach((K,ie)=>{if(K.series[0]==r){let se=S[K.series[1]],te=t[K.
series[1]],q=(se._paths||Do).band;fn(q)&&(q=K.dir==1?q[0]:q[1]);let I,Se=null;se.show&&q&&Lf(te,$e,Ve)?(Se=K.fill(o,ie)||
w,I=se._paths.clip):q=null,Ul(u,f,p,g,Se,k,R,E,L,N,I,q),H=!0}}),H||Ul(u,f,p,g,w,k,R,E,L,N)}let mr=po|Vs;function Ul(r,u,f,p,g,w,k,R,E,L,N,H){
ur(r,u,f,p,g),(E||L||H)&&(v.save(),E&&v.clip(E),L&&v.clip(L)),H?(R&mr)==mr?(v.clip(H),N&&v.clip(N),qo(g,k),Bo(r,w,u)):R&
Vs?(qo(g,k),v.clip(H),Bo(r,w,u)):R&po&&(v.save(),v.clip(H),N&&v.clip(N),qo(g,k),v.restore(),Bo(r,w,u)):(qo(g,k),Bo(r,w,u)),
(E||L||H)&&v.restore()}function Bo(r,u,f){f>0&&(u instanceof Map?u.forEach((p,g)=>{v.strokeStyle=Go=g,v.stroke(p)}):u!=null&&
r&&v.stroke(u))}function qo(r,u){u instanceof Map?u.forEach((f,p)=>{v.fillStyle=Un=p,v.fill(f)}):u!=null&&r&&v.fill(u)}function Du(r,u,f,p){
let g=A[r],w;if(p<=0)w=[0,0];else{let k=g._space=g.space(o,r,u,f,p),R=g._incrs=g.incrs(o,r,u,f,p,k);w=Zd(u,f,R,p,k)}return g.
_found=w}function Gl(r,u,f,p,g,w,k,R,E,L){let N=k%2/2;M==1&&v.translate(N,N),ur(R,k,E,L,R),v.beginPath();let H,K,ie,se,te=g+
(p==0||p==3?-w:w);f==0?(K=g,se=te):(H=g,ie=te);for(let q=0;q<r.length;q++)u[q]!=null&&(f==0?H=ie=r[q]:K=se=r[q],v.moveTo(
H,K),v.lineTo(ie,se));v.stroke(),M==1&&v.translate(-N,-N)}function Fu(r){let u=!0;return A.forEach((f,p)=>{if(!f.show)return;
let g=x[f.scale];if(g.min==null){f._show&&(u=!1,f._show=!1,Gn(!1));return}else f._show||(u=!1,f._show=!0,Gn(!1));let w=f.
side,k=w%2,{min:R,max:E}=g,[L,N]=Du(p,R,E,k==0?Z:D);if(N==0)return;let H=g.distr==2,K=f._splits=f.splits(o,p,R,E,L,N,H),
ie=g.distr==2?K.map(I=>At[I]):K,se=g.distr==2?At[K[1]]-At[K[0]]:L,te=f._values=f.values(o,f.filter(o,ie,p,N,se),p,N,se);
f._rotate=w==2?f.rotate(o,te,p,N):0;let q=f._size;f._size=Tt(f.size(o,te,p,r)),q!=null&&f._size!=q&&(u=!1)}),u}function Hu(r){
let u=!0;return ir.forEach((f,p)=>{let g=f(o,p,vn,r);g!=on[p]&&(u=!1),on[p]=g}),u}function $u(){for(let r=0;r<A.length;r++){
let u=A[r];if(!u.show||!u._show)continue;let f=u.side,p=f%2,g,w,k=u.stroke(o,r),R=f==0||f==3?-1:1,[E,L]=u._found;if(u.label!=
null){let et=u.labelGap*R,dt=Fe((u._lpos+et)*ue);cr(u.labelFont[0],k,"center",f==2?"top":Li),v.save(),p==1?(g=w=0,v.translate(
dt,Fe(vt+Pt/2)),v.rotate((f==3?-vl:vl)/2)):(g=Fe(ut+lt/2),w=dt);let Sn=wa(u.label)?u.label(o,r,E,L):u.label;v.fillText(Sn,
g,w),v.restore()}if(L==0)continue;let N=x[u.scale],H=p==0?lt:Pt,K=p==0?ut:vt,ie=u._splits,se=N.distr==2?ie.map(et=>At[et]):
ie,te=N.distr==2?At[ie[1]]-At[ie[0]]:E,q=u.ticks,I=u.border,Se=q.show?q.size:0,Me=Fe(Se*ue),Ue=Fe((u.alignTo==2?u._size-
Se-u.gap:u.gap)*ue),pe=u._rotate*-vl/180,Pe=P(u._pos*ue),ct=(Me+Ue)*R,Xe=Pe+ct;w=p==0?Xe:0,g=p==1?Xe:0;let St=u.font[0],
Lt=u.align==1?ro:u.align==2?Rs:pe>0?ro:pe<0?Rs:p==0?"center":f==3?Rs:ro,Ut=pe||p==1?"middle":f==2?"top":Li;cr(St,k,Lt,Ut);
let ft=u.font[1]*u.lineGap,kt=ie.map(et=>P(c(et,N,H,K))),Ct=u._values;for(let et=0;et<Ct.length;et++){let dt=Ct[et];if(dt!=
null){p==0?g=kt[et]:w=kt[et],dt=""+dt;let Sn=dt.indexOf(\`
\`)==-1?[dt]:dt.split(/\\n/gm);for(let tt=0;tt<Sn.length;tt++){let Or=Sn[tt];pe?(v.save(),v.translate(g,w+tt*ft),v.rotate(
pe),v.fillText(Or,0,0),v.restore()):v.fillText(Or,g,w+tt*ft)}}}q.show&&Gl(kt,q.filter(o,se,r,L,te),p,f,Pe,Me,_e(q.width*
ue,3),q.stroke(o,r),q.dash,q.cap);let Gt=u.grid;Gt.show&&Gl(kt,Gt.filter(o,se,r,L,te),p,p==0?2:1,p==0?vt:ut,p==0?Pt:lt,_e(
Gt.width*ue,3),Gt.stroke(o,r),Gt.dash,Gt.cap),I.show&&Gl([Pe],[1],p==0?1:0,p==0?1:2,p==1?vt:ut,p==1?Pt:lt,_e(I.width*ue,
3),I.stroke(o,r),I.dash,I.cap)}ze("drawAxes")}function Gn(r){S.forEach((u,f)=>{f>0&&(u._paths=null,r&&(l==1?(u.min=null,
u.max=null):u.facets.forEach(p=>{p.min=null,p.max=null})))})}let jo=!1,Bl=!1,wo=[];function Vu(){Bl=!1;for(let r=0;r<wo.
length;r++)ze(...wo[r]);wo.length=0}function Bn(){jo||(Bf(hr),jo=!0)}function Iu(r,u=!1){jo=!0,Bl=u,r(o),hr(),u&&wo.length>
0&&queueMicrotask(Vu)}o.batch=Iu;function hr(){if(Cl&&(Lu(),Cl=!1),$n&&(xu(),$n=!1),Wo){if(ke(y,ro,ge),ke(y,"top",Ne),ke(
y,Lo,Z),ke(y,Co,D),ke(b,ro,ge),ke(b,"top",Ne),ke(b,Lo,Z),ke(b,Co,D),ke(_,Lo,Kt),ke(_,Co,mn),h.width=Fe(Kt*ue),h.height=Fe(
mn*ue),A.forEach(({_el:r,_show:u,_size:f,_pos:p,side:g})=>{if(r!=null)if(u){let w=g===3||g===0?f:0,k=g%2==1;ke(r,k?"left":
"top",p-w),ke(r,k?"width":"height",f),ke(r,k?"top":"left",k?Ne:ge),ke(r,k?"height":"width",k?D:Z),Ns(r,An)}else ht(r,An)}),
Go=Un=Dl=Hl=$l=Vl=Il=Wl=Fl=null,st=1,ko(!0),ge!=Hn||Ne!=hn||Z!=Vt||D!=_n){Gn(!1);let r=Z/Vt,u=D/_n;if(Qe&&!gn&&V.left>=0){
V.left*=r,V.top*=u,qn&&qt(qn,Fe(V.left),0,Z,D),jn&&qt(jn,0,Fe(V.top),Z,D);for(let f=0;f<bt.length;f++){let p=bt[f];p!=null&&
(Wn[f]*=r,zn[f]*=u,qt(p,Tt(Wn[f]),Tt(zn[f]),Z,D))}}if(be.show&&!zo&&be.left>=0&&be.width>0){be.left*=r,be.width*=r,be.top*=
u,be.height*=u;for(let f in Ql)ke(Jn,f,be[f])}Hn=ge,hn=Ne,Vt=Z,_n=D}ze("setSize"),Wo=!1}Kt>0&&mn>0&&(v.clearRect(0,0,h.width,
h.height),ze("drawClear"),G.forEach(r=>r()),ze("draw")),be.show&&zo&&(Ko(be),zo=!1),Qe&&gn&&(bn(null,!0,!1),gn=!1),ee.show&&
ee.live&&wt&&(Yl(),wt=!1),d||(d=!0,o.status=1,ze("ready")),vo=!1,jo=!1}o.redraw=(r,u)=>{$n=u||!1,r!==!1?sn(F,T.min,T.max):
Bn()};function ql(r,u){let f=x[r];if(f.from==null){if(qe==0){let p=f.range(o,u.min,u.max,r);u.min=p[0],u.max=p[1]}if(u.min>
u.max){let p=u.min;u.min=u.max,u.max=p}if(qe>1&&u.min!=null&&u.max!=null&&u.max-u.min<1e-16)return;r==F&&f.distr==2&&qe>
0&&(u.min=Ft(u.min,t[0]),u.max=Ft(u.max,t[0]),u.min==u.max&&u.max++),z[r]=u,Cl=!0,Bn()}}o.setScale=ql;let jl,Kl,qn,jn,_r,
gr,Kn,Yn,yr,vr,we,Ee,ln=!1,je=V.drag,Ie=je.x,We=je.y;Qe&&(V.x&&(jl=Et(hf,b)),V.y&&(Kl=Et(_f,b)),T.ori==0?(qn=jl,jn=Kl):(qn=
Kl,jn=jl),we=V.left,Ee=V.top);let be=o.select=Ce({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Jn=be.show?Et(
mf,be.over?b:y):null;function Ko(r,u){if(be.show){for(let f in r)be[f]=r[f],f in Ql&&ke(Jn,f,r[f]);u!==!1&&ze("setSelect")}}
o.setSelect=Ko;function Wu(r){if(S[r].show)Oe&&Ns(Te[r],An);else if(Oe&&ht(Te[r],An),Qe){let f=In?bt[0]:bt[r];f!=null&&qt(
f,-10,-10,Z,D)}}function sn(r,u,f){ql(r,{min:u,max:f})}function Wt(r,u,f,p){u.focus!=null&&qu(r),u.show!=null&&S.forEach(
(g,w)=>{w>0&&(r==w||r==null)&&(g.show=u.show,Wu(w),l==2?(sn(g.facets[0].scale,null,null),sn(g.facets[1].scale,null,null)):
sn(g.scale,null,null),Bn())}),f!==!1&&ze("setSeries",r,u),p&&xo("setSeries",o,r,u)}o.setSeries=Wt;function zu(r,u){Ce(Y[r],
u)}function Uu(r,u){r.fill=ne(r.fill||null),r.dir=re(r.dir,-1),u=u??Y.length,Y.splice(u,0,r)}function Gu(r){r==null?Y.length=
0:Y.splice(r,1)}o.addBand=Uu,o.setBand=zu,o.delBand=Gu;function Bu(r,u){S[r].alpha=u,Qe&&bt[r]!=null&&(bt[r].style.opacity=
u),Oe&&Te[r]&&(Te[r].style.opacity=u)}let Yt,rn,wn,Qn={focus:!0};function qu(r){if(r!=wn){let u=r==null,f=It.alpha!=1;S.
forEach((p,g)=>{if(l==1||g>0){let w=u||g==0||g==r;p._focus=u?null:w,f&&Bu(g,w?1:It.alpha)}}),wn=r,f&&Bn()}}Oe&&Vn&&Ze(Di,
ce,r=>{V._lock||(yn(r),wn!=null&&Wt(null,Qn,!0,Le.setSeries))});function zt(r,u,f){let p=x[u];f&&(r=r/ue-(p.ori==1?Ne:ge));
let g=Z;p.ori==1&&(g=D,r=g-r),p.dir==-1&&(r=g-r);let w=p._min,k=p._max,R=r/g,E=w+(k-w)*R,L=p.distr;return L==3?uo(10,E):
L==4?Of(E,p.asinh):L==100?p.bwd(E):E}function ju(r,u){let f=zt(r,F,u);return Ft(f,t[0],$e,Ve)}o.valToIdx=r=>Ft(r,t[0]),o.
posToIdx=ju,o.posToVal=zt,o.valToPos=(r,u,f)=>x[u].ori==0?i(r,x[u],f?lt:Z,f?ut:0):a(r,x[u],f?Pt:D,f?vt:0),o.setCursor=(r,u,f)=>{
we=r.left,Ee=r.top,bn(null,u,f)};function wr(r,u){ke(Jn,ro,be.left=r),ke(Jn,Lo,be.width=u)}function br(r,u){ke(Jn,"top",
be.top=r),ke(Jn,Co,be.height=u)}let bo=T.ori==0?wr:br,So=T.ori==1?wr:br;function Ku(){if(Oe&&ee.live)for(let r=l==2?1:0;r<
S.length;r++){if(r==0&&yt)continue;let u=ee.values[r],f=0;for(let p in u)$t[r][f++].firstChild.nodeValue=u[p]}}function Yl(r,u){
if(r!=null&&(r.idxs?r.idxs.forEach((f,p)=>{de[p]=f}):Hf(r.idx)||de.fill(r.idx),ee.idx=de[0]),Oe&&ee.live){for(let f=0;f<
S.length;f++)(f>0||l==1&&!yt)&&Yu(f,de[f]);Ku()}wt=!1,u!==!1&&ze("setLegend")}o.setLegend=Yl;function Yu(r,u){let f=S[r],
p=r==0&&B==2?At:t[r],g;yt?g=f.values(o,r,u)??nn:(g=f.value(o,u==null?null:p[u],r,u),g=g==null?nn:{_:g}),ee.values[r]=g}function bn(r,u,f){
yr=we,vr=Ee,[we,Ee]=V.move(o,we,Ee),V.left=we,V.top=Ee,Qe&&(qn&&qt(qn,Fe(we),0,Z,D),jn&&qt(jn,0,Fe(Ee),Z,D));let p,g=$e>
Ve;Yt=he,rn=null;let w=T.ori==0?Z:D,k=T.ori==1?Z:D;if(we<0||qe==0||g){p=V.idx=null;for(let R=0;R<S.length;R++){let E=bt[R];
E!=null&&qt(E,-10,-10,Z,D)}Vn&&Wt(null,Qn,!0,r==null&&Le.setSeries),ee.live&&(de.fill(p),wt=!0)}else{let R,E,L;l==1&&(R=
T.ori==0?we:Ee,E=zt(R,F),p=V.idx=Ft(E,t[0],$e,Ve),L=O(t[0][p],T,w,0));let N=-10,H=-10,K=0,ie=0,se=!0,te="",q="";for(let I=l==
2?1:0;I<S.length;I++){let Se=S[I],Me=de[I],Ue=Me==null?null:l==1?t[I][Me]:t[I][1][Me],pe=V.dataIdx(o,I,p,E),Pe=pe==null?
null:l==1?t[I][pe]:t[I][1][pe];if(wt=wt||Pe!=Ue||pe!=Me,de[I]=pe,I>0&&Se.show){let ct=pe==null?-10:pe==p?L:O(l==1?t[0][pe]:
t[I][0][pe],T,w,0),Xe=Pe==null?-10:j(Pe,l==1?x[Se.scale]:x[Se.facets[1].scale],k,0);if(Vn&&Pe!=null){let St=T.ori==1?we:
Ee,Lt=He(It.dist(o,I,pe,Xe,St));if(Lt<Yt){let Ut=It.bias;if(Ut!=0){let ft=zt(St,Se.scale),kt=Pe>=0?1:-1,Ct=ft>=0?1:-1;Ct==
kt&&(Ct==1?Ut==1?Pe>=ft:Pe<=ft:Ut==1?Pe<=ft:Pe>=ft)&&(Yt=Lt,rn=I)}else Yt=Lt,rn=I}}if(wt||In){let St,Lt;T.ori==0?(St=ct,
Lt=Xe):(St=Xe,Lt=ct);let Ut,ft,kt,Ct,Gt,et,dt=!0,Sn=Je.bbox;if(Sn!=null){dt=!1;let tt=Sn(o,I);kt=tt.left,Ct=tt.top,Ut=tt.
width,ft=tt.height}else kt=St,Ct=Lt,Ut=ft=Je.size(o,I);if(et=Je.fill(o,I),Gt=Je.stroke(o,I),In)I==rn&&Yt<=It.prox&&(N=kt,
H=Ct,K=Ut,ie=ft,se=dt,te=et,q=Gt);else{let tt=bt[I];tt!=null&&(Wn[I]=kt,zn[I]=Ct,zi(tt,Ut,ft,dt),Ii(tt,et,Gt),qt(tt,Tt(kt),
Tt(Ct),Z,D))}}}}if(In){let I=It.prox,Se=wn==null?Yt<=I:Yt>I||rn!=wn;if(wt||Se){let Me=bt[0];Me!=null&&(Wn[0]=N,zn[0]=H,zi(
Me,K,ie,se),Ii(Me,te,q),qt(Me,Tt(N),Tt(H),Z,D))}}}if(be.show&&ln)if(r!=null){let[R,E]=Le.scales,[L,N]=Le.match,[H,K]=r.cursor.
sync.scales,ie=r.cursor.drag;if(Ie=ie._x,We=ie._y,Ie||We){let{left:se,top:te,width:q,height:I}=r.select,Se=r.scales[H].ori,
Me=r.posToVal,Ue,pe,Pe,ct,Xe,St=R!=null&&L(R,H),Lt=E!=null&&N(E,K);St&&Ie?(Se==0?(Ue=se,pe=q):(Ue=te,pe=I),Pe=x[R],ct=O(
Me(Ue,H),Pe,w,0),Xe=O(Me(Ue+pe,H),Pe,w,0),bo(Ht(ct,Xe),He(Xe-ct))):bo(0,w),Lt&&We?(Se==1?(Ue=se,pe=q):(Ue=te,pe=I),Pe=x[E],
ct=j(Me(Ue,K),Pe,k,0),Xe=j(Me(Ue+pe,K),Pe,k,0),So(Ht(ct,Xe),He(Xe-ct))):So(0,k)}else Zl()}else{let R=He(yr-_r),E=He(vr-gr);
if(T.ori==1){let K=R;R=E,E=K}Ie=je.x&&R>=je.dist,We=je.y&&E>=je.dist;let L=je.uni;L!=null?Ie&&We&&(Ie=R>=L,We=E>=L,!Ie&&
!We&&(E>R?We=!0:Ie=!0)):je.x&&je.y&&(Ie||We)&&(Ie=We=!0);let N,H;Ie&&(T.ori==0?(N=Kn,H=we):(N=Yn,H=Ee),bo(Ht(N,H),He(H-N)),
We||So(0,k)),We&&(T.ori==1?(N=Kn,H=we):(N=Yn,H=Ee),So(Ht(N,H),He(H-N)),Ie||bo(0,w)),!Ie&&!We&&(bo(0,0),So(0,0))}if(je._x=
Ie,je._y=We,r==null){if(f){if(Cr!=null){let[R,E]=Le.scales;Le.values[0]=R!=null?zt(T.ori==0?we:Ee,R):null,Le.values[1]=E!=
null?zt(T.ori==1?we:Ee,E):null}xo(Es,o,we,Ee,Z,D,p)}if(Vn){let R=f&&Le.setSeries,E=It.prox;wn==null?Yt<=E&&Wt(rn,Qn,!0,R):
Yt>E?Wt(null,Qn,!0,R):rn!=wn&&Wt(rn,Qn,!0,R)}}wt&&(ee.idx=p,Yl()),u!==!1&&ze("setCursor")}let an=null;Object.defineProperty(
o,"rect",{get(){return an==null&&ko(!1),an}});function ko(r=!1){r?an=null:(an=b.getBoundingClientRect(),ze("syncRect",an))}
function Sr(r,u,f,p,g,w,k){V._lock||ln&&r!=null&&r.movementX==0&&r.movementY==0||(Jl(r,u,f,p,g,w,k,!1,r!=null),r!=null?bn(
null,!0,!0):bn(u,!0,!1))}function Jl(r,u,f,p,g,w,k,R,E){if(an==null&&ko(!1),yn(r),r!=null)f=r.clientX-an.left,p=r.clientY-
an.top;else{if(f<0||p<0){we=-10,Ee=-10;return}let[L,N]=Le.scales,H=u.cursor.sync,[K,ie]=H.values,[se,te]=H.scales,[q,I]=Le.
match,Se=u.axes[0].side%2==1,Me=T.ori==0?Z:D,Ue=T.ori==1?Z:D,pe=Se?w:g,Pe=Se?g:w,ct=Se?p:f,Xe=Se?f:p;if(se!=null?f=q(L,se)?
c(K,x[L],Me,0):-10:f=Me*(ct/pe),te!=null?p=I(N,te)?c(ie,x[N],Ue,0):-10:p=Ue*(Xe/Pe),T.ori==1){let St=f;f=p,p=St}}E&&(u==
null||u.cursor.event.type==Es)&&((f<=1||f>=Z-1)&&(f=Mn(f,Z)),(p<=1||p>=D-1)&&(p=Mn(p,D))),R?(_r=f,gr=p,[Kn,Yn]=V.move(o,
f,p)):(we=f,Ee=p)}let Ql={width:0,height:0,left:0,top:0};function Zl(){Ko(Ql,!1)}let kr,xr,Rr,Er;function Tr(r,u,f,p,g,w,k){
ln=!0,Ie=We=je._x=je._y=!1,Jl(r,u,f,p,g,w,k,!0,!1),r!=null&&(Ze(Ts,Cs,Mr,!1),xo(Oi,o,Kn,Yn,Z,D,null));let{left:R,top:E,width:L,
height:N}=be;kr=R,xr=E,Rr=L,Er=N}function Mr(r,u,f,p,g,w,k){ln=je._x=je._y=!1,Jl(r,u,f,p,g,w,k,!1,!0);let{left:R,top:E,width:L,
height:N}=be,H=L>0||N>0,K=kr!=R||xr!=E||Rr!=L||Er!=N;if(H&&K&&Ko(be),je.setScale&&H&&K){let ie=R,se=L,te=E,q=N;if(T.ori==
1&&(ie=E,se=N,te=R,q=L),Ie&&sn(F,zt(ie,F),zt(ie+se,F)),We)for(let I in x){let Se=x[I];I!=F&&Se.from==null&&Se.min!=he&&sn(
I,zt(te+q,I),zt(te,I))}Zl()}else V.lock&&(V._lock=!V._lock,bn(u,!0,r!=null));r!=null&&(Fn(Ts,Cs),xo(Ts,o,we,Ee,Z,D,null))}
function Ju(r,u,f,p,g,w,k){if(V._lock)return;yn(r);let R=ln;if(ln){let E=!0,L=!0,N=10,H,K;T.ori==0?(H=Ie,K=We):(H=We,K=Ie),
H&&K&&(E=we<=N||we>=Z-N,L=Ee<=N||Ee>=D-N),H&&E&&(we=we<Kn?0:Z),K&&L&&(Ee=Ee<Yn?0:D),bn(null,!0,!0),ln=!1}we=-10,Ee=-10,de.
fill(null),bn(null,!0,!0),R&&(ln=R)}function Pr(r,u,f,p,g,w,k){V._lock||(yn(r),Nl(),Zl(),r!=null&&xo(Fi,o,we,Ee,Z,D,null))}
function Ar(){A.forEach(Xd),Ol(o.width,o.height,!0)}Ln(wl,ao,Ar);let Zn={};Zn.mousedown=Tr,Zn.mousemove=Sr,Zn.mouseup=Mr,
Zn.dblclick=Pr,Zn.setSeries=(r,u,f,p)=>{let g=Le.match[2];f=g(o,u,f),f!=-1&&Wt(f,p,!0,!1)},Qe&&(Ze(Oi,b,Tr),Ze(Es,b,Sr),
Ze(Ni,b,r=>{yn(r),ko(!1)}),Ze(Di,b,Ju),Ze(Fi,b,Pr),Is.add(o),o.syncRect=ko);let Yo=o.hooks=e.hooks||{};function ze(r,u,f){
Bl?wo.push([r,u,f]):r in Yo&&Yo[r].forEach(p=>{p.call(null,o,u,f)})}(e.plugins||[]).forEach(r=>{for(let u in r.hooks)Yo[u]=
(Yo[u]||[]).concat(r.hooks[u])});let Lr=(r,u,f)=>f,Le=Ce({key:null,setSeries:!1,filters:{pub:ji,sub:ji},scales:[F,S[1]?S[1].
scale:null],match:[Ki,Ki,Lr],values:[null,null]},V.sync);Le.match.length==2&&Le.match.push(Lr),V.sync=Le;let Cr=Le.key,Xl=Ga(
Cr);function xo(r,u,f,p,g,w,k){Le.filters.pub(r,u,f,p,g,w,k)&&Xl.pub(r,u,f,p,g,w,k)}Xl.sub(o);function Qu(r,u,f,p,g,w,k){
Le.filters.sub(r,u,f,p,g,w,k)&&Zn[r](null,u,f,p,g,w,k)}o.pub=Qu;function Zu(){Xl.unsub(o),Is.delete(o),pn.clear(),Ds(wl,
ao,Ar),m.remove(),ce?.remove(),ze("destroy")}o.destroy=Zu;function es(){ze("init",e,t),ar(t||e.data,!1),z[F]?ql(F,z[F]):
Nl(),zo=be.show&&(be.width>0||be.height>0),gn=wt=!0,Ol(e.width,e.height)}return S.forEach(rr),A.forEach(Au),n?n instanceof
HTMLElement?(n.appendChild(m),es()):n(o,es):es(),o}Ye.assign=Ce;Ye.fmtNum=js;Ye.rangeNum=bl;Ye.rangeLog=xl;Ye.rangeAsinh=
Bs;Ye.orient=On;Ye.pxRatio=ue;Ye.join=Gf;Ye.fmtDate=Ys,Ye.tzDate=td;Ye.sync=Ga;{Ye.addGap=Hd,Ye.clipGaps=Tl;let e=Ye.paths=
{points:Ja};e.linear=Za,e.stepped=Id,e.bars=Wd,e.spline=Ud}var Ho={NodeJoined:{symbol:"+",color:"--ok"},NodeLeft:{symbol:"−",color:"--warning"},NodeDied:{symbol:"×",color:"--cr\\
itical"}},ep=5e3,tp=6,np=[],nu=()=>ve("happened",{kinds:Object.keys(Ho).join()},ep).data?.events??np,$o=e=>getComputedStyle(
document.documentElement).getPropertyValue(e),ou=(e,t)=>{let{bbox:{height:n,left:o,top:l,width:i},ctx:a}=e;a.save(),a.setLineDash(
[3*devicePixelRatio]),Object.assign(a,{lineWidth:devicePixelRatio,textAlign:"center",textBaseline:"bottom"});for(let{atMs:c,
kind:d}of t){let m=Math.min(e.valToPos(c/1e3,"x",!0),o+i);m<o||(a.strokeStyle=a.fillStyle=$o(Ho[d].color),a.stroke(new Path2D(
\`M\${m} \${l}v\${n}\`)),a.fillText(Ho[d].symbol,m,l))}a.restore()},lu=({fromMs:e,marks:t})=>s("p",{class:"hint marks",children:t.
filter(({atMs:n})=>n>=e).slice(0,tp).toReversed().map(({atMs:n,kind:o,text:l})=>s("span",{children:[s("b",{style:{color:\`\\
var(\${Ho[o].color})\`},children:Ho[o].symbol})," ",xt(n)," ",l]},\`\${n} \${l}\`))});var ru=130,op=62,lp=1,sp="12px system-ui, sans-serif",rp=Array.from({length:50},(e,t)=>2**t),su=e=>({font:sp,stroke:()=>$o(
"--faint"),grid:{stroke:()=>$o("--grid"),width:1},ticks:{show:!1},values:(t,n)=>n.map(o=>e(o,n[1]-n[0]))}),ip=(e,t,n,o,l)=>({
width:n,height:ru,padding:[null,30,null,null],legend:{show:!1},cursor:{sync:{key:"time"},drag:{x:!1,y:!1},y:!1},scales:{
y:{range:(i,a,c)=>[0,Math.max(c??0,lp)*1.1]}},axes:[{...su((i,a)=>(a<60?xt:ri)(i*1e3)),space:62,size:26},{...su(t),space:35,
size:op,...t===Xn?{incrs:rp}:{}}],series:[{},...e.map(({color:i,label:a})=>({label:a,stroke:()=>$o(i),width:1.5,points:{
show:!1}}))],hooks:{draw:[i=>ou(i,l.current)],setCursor:[({cursor:i})=>o(i.idx??null)]}}),ap=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:ru}));n.observe(t);let o=matchMedia("(prefers-color-scheme: dark)"),l=()=>e.redraw();
return o.addEventListener("change",l),()=>{n.disconnect(),o.removeEventListener("change",l),e.destroy()}},up=e=>e.findLast(
t=>t!==null)??null,en=({everyMs:e,format:t,fromMs:n,lines:o,marks:l,title:i})=>{let a=Ot(l);a.current=l;let c=Ot(null),d=Ot(
null),[m,h]=Ge(null),v=ni(),_=En(()=>[o[0].values.map((b,M)=>(n+M*e)/1e3),...o.map(({values:b})=>[...b])],[n,e,...o.map(
({values:y})=>y)]);return mt(()=>{let y=ip(o,t,c.current.clientWidth,h,a);return d.current=new Ye(y,_,c.current),ap(d.current,
c.current)},[]),mt(()=>d.current?.setData(_),[_,l]),s("figure",{class:"chart","aria-labelledby":v,children:[s("figcaptio\\
n",{id:v,children:[s("strong",{children:i}),o.map(({color:y,label:b,values:M})=>s("span",{class:\`legend \${y.slice(2)}\`,children:[
b," ",s("b",{children:t(m===null?up(M):M[m])})]},b)),m===null?null:s("time",{children:xt(n+m*e)})]}),s("div",{ref:c,"ari\\
a-hidden":"true"})]})},Vo={width:100,height:20},iu=({values:e})=>{let t=e.slice(hl([e])),n=Math.max(.001,...t.map(l=>l??
0)),o=t.flatMap((l,i)=>l===null?[]:[\`\${(i/Math.max(1,t.length-1)*Vo.width).toFixed(1)},\${(Vo.height-1-l/n*(Vo.height-2)).
toFixed(1)}\`]);return s("svg",{class:"spark",viewBox:\`0 0 \${Vo.width} \${Vo.height}\`,preserveAspectRatio:"none","aria-hid\\
den":"true",children:s("polyline",{points:o.join(" ")})})};var cp=({overview:{everyMs:e,fromMs:t},series:n})=>{let o=hl(Object.values(n));return{times:{everyMs:e,fromMs:t+o*e},series:oo(
n,l=>l.slice(o))}},Ll=e=>{let{series:t,times:n}=En(()=>cp(e),[e.series]),o={...n,marks:nu()};return s("div",{class:"char\\
ts",children:[s(en,{...o,title:"Calls per second",format:Ae,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"\\
failed",values:t.errors,color:"--line-2"}]}),s(en,{...o,title:"Host latency",format:Be,lines:[{label:"p50",values:t.p50,
color:"--line-1"},{label:"p99",values:t.p99,color:"--line-2"}]}),s(en,{...o,title:"Event loop",format:Be,lines:[{label:"\\
blocked for",values:t.lag,color:"--line-1"}]}),s(en,{...o,title:"Processes",format:Ae,lines:[{label:"running",values:t.processes,
color:"--line-1"}]}),s(en,{...o,title:"Moves per second",format:Ae,lines:[{label:"processes",values:t.moves,color:"--lin\\
e-1"}]}),s(en,{...o,title:"Memory",format:Xn,lines:[{label:"used",values:t.memory,color:"--line-1"}]}),t.roomConnections.
every(l=>l===null)?null:s($,{children:[s(en,{...o,title:"Room connections",format:Ae,lines:[{label:"open",values:t.roomConnections,
color:"--line-1"}]}),s(en,{...o,title:"Room events per second",format:Ae,lines:[{label:"stored",values:t.roomEvents,color:"\\
--line-1"}]})]}),s(lu,{...o}),s("p",{class:"hint",children:"Latency is measured on the node that hosts the process: mail\\
box, handler and commit, without the network to the caller."})]})};var fp=3e3,dp=async e=>{let t=(await(await Jt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:o,stays:l}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(o===0)return;let i=l.map(({detail:a,
name:c})=>\`\${c}: \${a}\`).join("; ");throw new Error(\`\${me(o,"process","processes")} could not be moved. \${i}\`)},pp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):s("ul",{class:"list",children:[e.map(({name:o,sworm:l,waiting:i})=>s("li",{children:[s(Nt,{name:o,
sworm:l})," ",s("span",{children:[me(i,"message")," waiting"]})]},\`\${l}/\${o}\`)),n.map(({calls:o,mostly:l,ms:i,name:a="",
sworm:c})=>s("li",{children:[s(Nt,{name:a,sworm:c})," ",s("span",{children:[Be(i)," per call, mostly ",Po[l],"; ",me(o,"\\
call")]})]},\`\${c}/\${a}/slow\`))]})},au=({id:e,minutes:t,overview:n})=>{let o=ve("nodes",{},fp),l=lo(n).find(({node:v})=>v.
node===e);if(l===void 0)return s("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:i,node:a,
status:c}=l,d=a.status!=="alive",m=o.data?.find(({node:v})=>v===e),h=m===void 0||"error"in m?void 0:m.webConnections;return s(
$,{children:[s("section",{"aria-labelledby":"node",children:[s("header",{children:[s("h2",{id:"node",children:e}),s(Qt,{
level:i,children:c}),s("a",{href:J(["processes"],{node:e}),children:me(a.names,"process","processes")}),h===void 0?null:
s("span",{children:me(h,"web connection")}),s(so,{minutes:t})]}),a.isSilent&&!d?s("p",{class:"hint",children:"It does no\\
t respond"}):null,s(cn,{nodes:n.partial.filter(v=>v===e),what:"measurements"}),s(Ll,{overview:n,series:a.series})]}),s("\\
section",{"aria-labelledby":"slow-messages",children:[s("h2",{id:"slow-messages",children:"Messages on this node"}),s(xs,
{minutes:t,node:e})]}),s("section",{"aria-labelledby":"slow-processes",children:[s("h2",{id:"slow-processes",children:"B\\
usiest processes"}),s(De,{live:o,children:v=>{let _=v.find(({node:y})=>y===e);return _===void 0||"error"in _?s("p",{class:"\\
empty",children:_?.error??"The node sends no data"}):s(pp,{..._})}})]}),s("section",{"aria-labelledby":"maintenance",children:[
s("h2",{id:"maintenance",children:"Maintenance"}),s("div",{class:"actions",children:[s(Bt,{label:a.cordoned?"Uncordon":"\\
Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e} no new processes? Those that it has stay.\`,act:async()=>{
await Jt(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:d}),s(Bt,{label:"Drain",question:\`Move all processes \\
away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>dp(e),disabled:d})]})]})]})};var mp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,render:({node:e})=>s(rt,{...e})},{id:"status",label:"\\
Status",isText:!0,value:({status:e})=>e,render:({level:e,status:t})=>s(Qt,{level:e,children:t})},{id:"calls",label:"Call\\
s/s",value:({recent:e})=>e.calls,render:({node:e,recent:t})=>s($,{children:[s(iu,{values:e.series.calls})," ",Ae(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,render:({recent:e})=>Ae(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,render:({recent:e})=>Be(e.p50)},{id:"p99",label:"p99",isMinor:!0,value:({recent:e})=>e.
p99,render:({recent:e})=>Be(e.p99)},{id:"processes",label:"Processes",value:({node:e})=>e.names,render:({node:e})=>Ae(e.
names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,render:({recent:e})=>Xn(e.memory)}],hp=15e3,
_p=()=>{let{data:e=[]}=ve("sworms",{},hp),t=e.reduce((n,{asleep:o=0})=>n+o,0);return t===0?null:s("p",{class:"hint",children:[
me(t,"process is","processes are")," asleep, and not counted below."," ",s("a",{href:J(["processes"]),children:"List the\\
 processes"})]})},uu=({minutes:e,overview:t})=>s($,{children:[s("section",{"aria-labelledby":"cluster",children:[s("head\\
er",{children:[s("h2",{id:"cluster",children:"Cluster"}),s(so,{minutes:e})]}),s(_p,{}),s(cn,{nodes:t.partial,what:"measu\\
rements"}),s(Ll,{overview:t,series:t.cluster})]}),s("section",{"aria-labelledby":"nodes",children:[s("header",{children:[
s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"hint",children:"Typical values of the last minute"})]}),s(no,{caption:"\\
Nodes, with typical values of the last minute",columns:mp,rows:lo(t),keyOf:({node:n})=>n.node,empty:"No nodes"})]})]});var gp=1e4,cu=({unreadable:e,value:t})=>s($,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(pl,{text:dl(t)})]}),yp=({collection:e,collections:t,entries:n,hasMore:o})=>{let{path:l,query:i}=ye(),a=JSON.
stringify(n.at(-1)?.key);return s($,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(c=>s("a",{href:J(l,{collection:c}),"aria-current":c===e?"true":void 0,children:c},c))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:c,...d})=>s("div",
{children:[s("dt",{children:c}),s("dd",{children:s(cu,{...d})})]},JSON.stringify(c)))}),s("p",{class:"pages",children:[s(
"span",{children:i.after===void 0?null:s("a",{href:J(l,{collection:e}),children:"First page"})}),o?s("a",{href:J(l,{collection:e,
after:a}),children:"Next page"}):null]})]})},fu=({hasViews:e,name:t,sworm:n})=>{let{after:o,collection:l}=ye().query,a=ve(
"contents",{sworm:n,name:t,collection:l,after:o},gp);return e&&a.data!==void 0&&"whyNot"in a.data?null:s($,{children:[s(
"h3",{children:"Stored state"}),s(De,{live:a,children:c=>"whyNot"in c?s("p",{class:"hint sentence",children:c.whyNot}):s(
$,{children:[s(cu,{value:c.state,unreadable:c.unreadable}),c.collection===void 0?null:s(yp,{...c})]})})]})};var vp=({ageMs:e,message:t,name:n,sworm:o,why:l})=>s("li",{children:[s("strong",{children:t})," to ",s(Nt,{sworm:o,name:n}),
" ",s("span",{class:"hint",children:["in ",o,", for ",Be(e)]}),s("div",{children:l})]}),du=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),pu=({firstSenders:e,oldest:t,pending:n,senders:o})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:me(n,"pending send")}),s("ol",{class:"list",children:[t.
map((l,i)=>s(vp,{...l},i)),s(du,{count:n-t.length})]})]}),o===0?null:s("div",{children:[s("h3",{children:[me(o,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:l,sworm:i},a)=>s("li",{children:[s(Nt,{sworm:i,name:l})," ",
s("span",{class:"hint",children:["in ",i]})]},a)),s(du,{count:o-e.length})]})]})]});var wp=2e3,bp={down:"critical",waiting:"warning",moving:"warning","not registered":"unknown"},tn=({children:e,label:t})=>s(
"div",{children:[s("dt",{children:t}),s("dd",{children:e})]}),Sp=(e,t=[])=>{let n=new Map;for(let{message:l}of t)n.set(l,
(n.get(l)??0)+1);let o=[...n].map(([l,i])=>i===1?l:\`\${i} × \${l}\`);return t.length<e&&o.push("…"),e===0?"empty":\`\${me(
e,"message")}: \${o.join(", ")}\`},kp=({report:e})=>{let{aliases:t=[],aliveSince:n,groups:o=[],holder:l,keptBy:i,mailbox:a,
metadata:c,timers:d=[],type:m,waiting:h}=e;return s("dl",{class:"facts",children:[m===void 0?null:s(tn,{label:"Type",children:m}),
h===void 0?null:s(tn,{label:"Mailbox",children:Sp(h,a)}),n===void 0?null:s(tn,{label:"State kept since",children:s(it,{ms:n})}),
i.length===0?null:s(tn,{label:"Copies of its state",children:i.join(", ")}),t.length===0?null:s(tn,{label:"Other names",
children:t.join(", ")}),o.length===0?null:s(tn,{label:"Groups",children:o.join(", ")}),d.length===0?null:s(tn,{label:"Ti\\
mers",children:d.map(({atMs:v,everyMs:_,id:y,message:b})=>s("div",{children:[b," ",_===void 0?s($,{children:["at ",s(it,
{ms:v})]}):\`every \${Be(_)}\`]},y))}),c==null?null:s(tn,{label:"Metadata",children:s("pre",{children:JSON.stringify(c,null,
2)})}),l===void 0?null:s(tn,{label:"Epoch",children:l.epoch})]})},xp=({name:e,sworm:t,view:n})=>s(De,{live:ci({sworm:t,name:e,
view:n}),children:o=>s("pre",{children:JSON.stringify(o,null,2)})}),Rp=({home:e,isRebalanced:t,name:n},o)=>\`Move \${n} to\\
 \${o}?\${t&&o!==e?\` The next rebalancing will move it back to \${e}.\`:""}\`,Ep={"keeps state":"It continues as after a cras\\
h, and loses no state.","erases state":"This erases its state, apart from what a snapshot has saved.",deletes:"It is tem\\
porary, so this deletes it and its state.",unknown:"Its node has not said whether this erases its state."},Tp=({onDone:e,
...t})=>{let{candidates:n,holder:o,name:l,restart:i,status:a,sworm:c}=t,d=a!=="adopted",m=n.map(({node:b})=>b).filter(b=>b!==
o?.node).sort(to),[h,v]=Ge(""),_=m.includes(h)?h:m[0],y=(b,M={})=>async()=>{await Jt(b,{body:{sworm:c,name:l,...M}}),e()};
return s("div",{class:"actions",children:[_===void 0||!d?null:s($,{children:[s("label",{children:["Move to"," ",s("selec\\
t",{value:_,onChange:({currentTarget:{value:b}})=>v(b),children:m.map(b=>s("option",{value:b,children:b},b))})]}),s(Bt,{
label:"Move",question:Rp(t,_),act:y("move",{node:_})})]}),s(Bt,{label:"Restart",question:\`Restart \${l}? \${Ep[i??"unknown"]}\`,
act:y("restart"),isDangerous:i!=="keeps state",disabled:!d}),s(Bt,{label:"End",question:\`End \${l} for good? Its state is\\
 deleted, and its name becomes free.\`,act:y("end"),isDangerous:!0})]})},mu=({name:e,sworm:t})=>{let[n,o]=Ge(0),l=ve("why",
{sworm:t,name:e},wp,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("h2",{id:"proce\\
ss",children:e}),s("span",{class:"hint",children:["in ",t]})]}),s(De,{live:l,children:i=>s($,{children:[s("p",{class:"pl\\
ace",children:[s(Qt,{level:bp[i.status]??"ok",children:i.status})," ",i.holder===void 0?null:s($,{children:["on ",s(rt,{
node:i.holder.node})]}),i.status!=="moving"||i.pendingMove===void 0?null:s($,{children:[", moves to ",s(rt,{node:i.pendingMove})]})]}),
s("p",{children:[s("strong",{children:"Why there?"})," ",i.why]}),i.holder===void 0?null:s(Tp,{...i,name:e,sworm:t,onDone:()=>o(
a=>a+1)}),i.sends===void 0?null:s(pu,{...i.sends}),s("div",{class:"columns",children:[s("div",{hidden:i.history.length===
0,children:[s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:i.history.toReversed().map(({
atMs:a,what:c})=>s("li",{children:[s(it,{ms:a})," ",s("span",{children:c})]},\`\${a} \${c}\`))})]}),s("div",{children:[s("h3",
{children:"Details"}),s(kp,{report:i})]})]}),i.views?.map(a=>s("div",{children:[s("h3",{children:["View “",a,"”"]}),
s(xp,{name:e,sworm:t,view:a})]},a)),s(fu,{name:e,sworm:t,hasViews:(i.views?.length??0)>0})]})})]})};var nr=5e3,hu=100,Mp=1e3,_u="results",gu=()=>[...document.querySelectorAll(\`#\${_u} a.name\`)],or=({node:e="",sworm:t="",text:n=""})=>({
text:n,sworm:t,node:e}),yu=()=>{let{path:[e],query:t}=ye(),n=Ot(null),o=e==="processes";mt(()=>{let a=c=>{let d=/INPUT|SELECT|TEXTAREA/.
test(document.activeElement?.tagName??"");c.key!=="/"||d||c.ctrlKey||c.metaKey||(c.preventDefault(),n.current.select())};
return document.addEventListener("keydown",a),()=>document.removeEventListener("keydown",a)},[]);let l=a=>Rt(J(["process\\
es"],{...o&&or(t),text:a}),o),i=a=>{a.key==="ArrowDown"&&(a.preventDefault(),gu()[0]?.focus())};return s("form",{role:"s\\
earch",onSubmit:a=>{a.preventDefault(),o&&Rt(J(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search",
"aria-label":"Find a process",placeholder:"Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:o?t.text??"":"",
onInput:({currentTarget:{value:a}})=>l(a),onKeyDown:i})})},Pp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;
e.preventDefault();let n=gu(),o=n.indexOf(document.activeElement)+t;o<0?document.querySelector("[role=search] input").focus():
n[o]?.focus()},vu=({cursor:e,next:t,sworm:n})=>{let{query:o}=ye(),l=or(o),i=J(["processes"],{...l,sworm:n??l.sworm,[e]:t});
return s("p",{class:"pages",children:[o[e]===void 0?null:s("a",{href:J(["processes"],l),children:"First page"}),t===void 0?
null:s("a",{href:i,children:"Next page"})]})},Ap=({after:e,sworm:t,text:n})=>{let o=ve("stored",{sworm:t,prefix:n,after:e,
limit:hu},nr),l=o.data?.names.filter(({isAsleep:i})=>i)??[];return o.error!==void 0?s("p",{class:"error",children:["The \\
store of ",t,": ",o.error]}):l.length===0&&e===void 0&&o.data?.next===void 0?null:s($,{children:[s("h3",{children:["Asle\\
ep in ",t]}),l.length===0?s("p",{class:"empty",children:"All stored processes of this page are awake"}):null,s("ol",{class:"\\
list",children:l.map(({name:i})=>s("li",{children:s(Nt,{class:"name",name:i,sworm:t})},i))}),s(vu,{cursor:"asleepAfter",
next:o.data?.next,sworm:t})]})},Lp=({isPartial:e,matches:t,names:n,next:o})=>s($,{children:[s("p",{class:"hint",role:"st\\
atus",children:[t===0?"No process in memory has such a name":me(t,"process","processes"),t===Mp?" or more":"",t>n.length?
\`, of which this page shows \${n.length}\`:"",e?". There are too many names to search all of them: type the whole name":""]}),
s("table",{children:[s("caption",{class:"unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"\\
col",children:"Name"}),s("th",{scope:"col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"S\\
worm"}),s("th",{scope:"col",children:"Node"})]})}),s("tbody",{id:_u,onKeyDown:Pp,children:n.map(({name:l,node:i,sworm:a,
type:c})=>s("tr",{children:[s("td",{children:s(Nt,{class:"name",name:l,sworm:a})}),s("td",{class:"minor",children:c}),s(
"td",{class:"minor",children:a}),s("td",{children:s(rt,{node:i})})]},JSON.stringify([a,l])))})]}),s(vu,{cursor:"after",next:o})]}),
Cp=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n} (\${t} in memory, \${e} asleep)\`,wu=()=>{let{query:e}=ye(),t=or(
e),{node:n,sworm:o}=t,l=t.text.trim(),i={...t,text:l,after:e.after,limit:hu},a=ve("find",i,nr),{data:c=[]}=ve("sworms",{},
nr),d=c.filter(h=>n===""&&h.isStored&&(o===""||h.sworm===o));mt(()=>{if(e.open===void 0||a.isStale||a.data===void 0)return;
let[h]=a.data.names;Rt(J(["processes"],t),!0),h!==void 0&&Rt(eo(h.sworm,h.name))},[e.open,a.data]);let m=h=>Rt(J(["proce\\
sses"],{...t,sworm:h}),!0);return s("section",{"aria-labelledby":"processes",children:[s("header",{children:[s("h2",{id:"\\
processes",children:n===""?"Processes":\`Processes on \${n}\`}),s("label",{children:["in"," ",s("select",{value:o,onChange:({
currentTarget:{value:h}})=>m(h),children:[s("option",{value:"",children:"all sworms"}),c.map(h=>s("option",{value:h.sworm,
children:Cp(h)},h.sworm))]})]})]}),s(De,{live:a,children:h=>s(Lp,{...h})}),d.map(({sworm:h})=>s(Ap,{sworm:h,text:l,after:e.
asleepAfter},h))]})};var Op=3e3,bu={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},Su={node:"",
process:"processes",execution:"workflows"},Np=(e,{data:t})=>{let[n="",o="",l=""]=e.path,i=ks(e);return n==="messages"?s(
Pi,{minutes:i}):n==="processes"?s(wu,{}):n==="process"?s(mu,{sworm:o,name:l},\`\${o}/\${l}\`):n==="workflows"?s(bi,{chosen:o}):
n==="execution"?s(ki,{workflow:o,id:l},\`\${o}/\${l}\`):n==="events"?s(di,{}):t===void 0?null:n==="node"?s(au,{id:o,overview:t,
minutes:i},o):s(uu,{overview:t,minutes:i})},Dp=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),ai(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),Fp=e=>{let t=Ot(null),n=Ot(e);return mt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Hp=({onToken:e})=>{let t=ye(),[n=""]=t.path,o=Fp(t.path.join("/")),i=ve("overview",{minutes:n===
""||n==="node"?ks(t):1},Op),a=[...t.path.slice(1),bu[Su[n]??n],"Sworm"];return mt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s($,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(bu).map(([c,d])=>s("a",{href:J([c]),"aria-current":c===(Su[n]??n)?"page":void 0,children:d},c))}),
s(yu,{})]}),i.needsToken?s(Dp,{onToken:e}):s($,{children:[s(Ri,{live:i}),s("main",{ref:o,tabIndex:-1,class:i.error===void 0?
void 0:"old",children:Np(t,i)})]})]})},$p=()=>{let[e,t]=Ge(0);return s(Hp,{onToken:()=>t(e+1)},e)};qr(s($p,{}),document.
body);})();
`
