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
"use strict";(()=>{var ae,Lr,ju,an,es,el,Cr,Jo,Or,ns,ts,Ku,xo=Symbol.for("pv"),tl={},nl=[],Yu=/^m(i|n|o|s|text|space)$/,Nr=Array.isArray,Dr=nl.
slice,kn=Object.assign;function Sn(e){e&&e.parentNode&&e.remove()}function Qo(e,t,n,o,l){var i={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,constructor:xo,__v:l||
++Lr,__i:-1,__u:0};return!l&&ae.vnode&&ae.vnode(i),i}function $(e){return e.children}function Zo(e,t){this.props=e,this.context=t,this.__g=0}function xn(e,t){if(t!=null){for(var n;t<
e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;if(typeof e.type!="function"||e.props.__P)return null}return e.__&&
xn(e.__,e.__i+1)}function Pr(e){(8&e.__g||(e.__g|=8,an.push(e),el++))&&es==ae.debounceRendering||((es=ae.debounceRendering)||
queueMicrotask)(Fr)}function Fr(){try{for(var e,t,n,o,l,i,a,c=1;an.length;)if(ae.__k&&ae.__k(),an.length>c&&an.sort(Cr),
e=an.shift(),c=an.length,e&&8&e.__g&&(l=e.__P)&&(o=(t=e.__v).__e,i=[],a=[],(n=kn({constructor:xo},t)).__v=t.__v+1,ae.vnode&&
ae.vnode(n),os(l,n,t,e.__n,l.namespaceURI,32&t.__u?[o]:null,i,o||xn(t),32&t.__u,a),n.__v=t.__v,n.__.__k[n.__i]=n,Ir(i,n,
a),t.__=t.__e=null,n.__e!=o))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.some(function(p){return p&&(n.__e=p.__e)})}finally{
(el=an.length)&&(es||queueMicrotask)(Fr)}}function Hr(e,t,n,o,l,i,a,c,p,m,h){var v,g,y,k,M,P,C,b=o.__k||nl;for(Nr(t)||(t=
[t]),p=Ju(n,t,b,p,P=t.length),v=0;v<P;v++)(y=n.__k[v])!=null&&(g=~y.__i&&b[y.__i]||tl,y.__i=v,C=os(e,y,g,l,i,a,c,p,m,h),
k=y.__e,(g.ref!=y.ref||8&g.__u)&&(g.ref&&ls(g.ref,null,y,g),y.ref&&h.push(y.ref,y.__c||k,y)),M=M||k,!(4&y.__u)||y.__v&&p&&
p==g.__e&&typeof y.type=="function"?typeof y.type=="function"&&C!==void 0?p=C:k&&(p=k.nextSibling):p=$r(y,p,e,!g.__v),g.
__&&(g.__=g.__e=null),y.__u&=-21);return n.__e=M,p}function Ju(e,t,n,o,l){var i,a,c,p,m,h,v,g,y,k=n.length,M=k,P=0,C=0,b=e.
__k=Array(l);for(i=0;i<l;i++)(a=t[i])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a!="object"||a.constructor===
String?a=b[i]=Qo(null,a):Nr(a)?a=b[i]=Qo($,{children:a}):a.constructor===xo&&a.__b?a=b[i]=Qo(a.type,a.props,a.key,a.ref,
a.__v):b[i]=a,p=i+P,a.__=e,a.__b=e.__b+1,c=null,~(m=a.__i=Qu(a,n,p,M))&&(M--,(c=n[m])&&(c.__u|=2)),c&&c.__v?(a.__u|=16,m==
p-1?P--:m==p+1?P++:m!=p&&(m>p?P--:P++,C=1)):(~m||(l>k?P--:l<k&&P++),typeof a.type!="function"&&(a.__u|=4))):b[i]=null;if(C){
for(h=[],v=[],i=0;i<l;i++)if((a=b[i])&&16&a.__u){for(P=0,g=h.length;P<g;)h[y=P+g>>1]<a.__i?P=y+1:g=y;h[P]=a.__i,v[i]=P+1}
for(P=h.length;i--;)v[i]&&(v[i]==P?P--:b[i].__u|=4)}if(M)for(i=0;i<k;i++)!(c=n[i])||2&c.__u||(c.__e==o&&(o=xn(c)),ss(c,c));
return o}function $r(e,t,n,o){var l,i,a,c,p;if(typeof e.type=="function"){if(e.props.__P)return t;if(l=e.__k)for(i=0;i<l.
length;i++)(a=l[i])&&(a.__=e,t=$r(a,t,n,!1));return t}for(t&&!t.parentNode&&(t=xn(e))&&!t.parentNode&&(t=null),c=e.__e,p=
t;p&&p.nodeType==8;)p=p.nextSibling;for(c!=p&&(!o&&n.moveBefore&&c.parentNode?n.moveBefore(c,t):n.insertBefore(c,t||null)),
t=c;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function Qu(e,t,n,o){var l,i=e.key,a=e.type,c=t[n],p=c&&!(2&c.__u);if(c===null&&i==null||p&&i==c.key&&a==c.type)return n;
if(o>(p?1:0)){for(l=n-1;l>=0;l--)if((c=t[l])&&!(2&c.__u)&&i==c.key&&a==c.type)return l;for(l=n+1;l<t.length;l++)if((c=t[l])&&
!(2&c.__u)&&i==c.key&&a==c.type)return l}return-1}function Ar(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}
function Yo(e,t,n,o,l){var i,a;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="string"&&(e.style.
cssText=o=""),o)for(t in o)n&&t in n||Ar(e.style,t);if(n)for(t in n)o&&n[t]===o[t]||Ar(e.style,t,n[t])}else if(t[0]=="o"&&
t[1]=="n")typeof n!="function"&&(n=null),(e.__e||(e.__e={}))[t]=n,n&&typeof o=="function"||(a=ts[t]||(ts[t]=Zu(t)),(e.__a||
(e.__a={}))[t]=ns,i=t!=(t=t.replace(Or,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,a,i):e.removeEventListener(
t,a,i));else{if(l=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="p\\
opover"&&t in e)try{return void(e[t]=n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(
t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function Zu(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Jo]==null)
t[Jo]=ns++;else if(t[Jo]<this.__a[e])return;return n(ae.event?ae.event(t):t)}}}function os(e,t,n,o,l,i,a,c,p,m){var h,v,
g,y,k,M,P,C,b,A,x,Y,F,J,B,Z,U,E,G=t.type;if(t.constructor!==xo)return null;128&n.__u&&(p=32&n.__u,h=n.__c.__z)&&(t.__u|=
p,v=i=[],h.nodeType==8?c=Xo(h,i):i.push(h),c=i[0]||c),(h=ae.__b)&&h(t);e:if(typeof G=="function"){g=a.length;try{if(C=t.
props,b=(h=G.prototype)&&h.render,A=(h=G.contextType)&&o[h.__c],x=h?A?A.props.value:h.__:o,(y=n.__c)?(t.__c=y,2&y.__g&&(y.
__g|=1)):(b?t.__c=y=new G(C,x):(t.__c=y=new Zo(C,x),y.constructor=G,y.render=ec),A&&A.sub(y),y.state||(y.state={}),y.__n=
o,y.__g|=8,y.__h=[],y.__k=[]),b&&(y.__s||(y.__s=y.state),G.getDerivedStateFromProps&&(y.__s==y.state&&(y.__s=kn({},y.__s)),
kn(y.__s,G.getDerivedStateFromProps(C,y.__s)))),k=y.props,M=y.state,y.__v=t,n.__c){if(C!==k&&b&&!G.getDerivedStateFromProps&&
y.componentWillReceiveProps&&y.componentWillReceiveProps(C,x),t.__v==n.__v&&!(8&y.__g)||!(4&y.__g)&&y.shouldComponentUpdate&&
y.shouldComponentUpdate(C,y.__s,x)===!1){t.__v!=n.__v&&(y.props=C,y.state=y.__s,y.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.
some(function(O){O&&(O.__=t)}),nl.push.apply(y.__h,y.__k),y.__k=[],y.__h.length&&a.push(y),c=xn(n);break e}y.componentWillUpdate&&
y.componentWillUpdate(C,y.__s,x),b&&y.componentDidUpdate&&y.__h.push(function(){y.componentDidUpdate(k,M,P)})}else b&&!G.
getDerivedStateFromProps&&y.componentWillMount&&y.componentWillMount(),b&&y.componentDidMount&&y.__h.push(y.componentDidMount);
y.context=x,y.props=C,y.__P=e,y.__g&=-5,Y=ae.__r,F=b?1:25;do y.__g&=-9,Y&&Y(t),h=y.render(y.props,y.state=y.__s,y.context);while(8&
y.__g&&--F);b&&(nl.push.apply(y.__h,y.__k),y.__k=[]),y.state=y.__s,y.getChildContext&&(o=kn({},o,y.getChildContext())),b&&
n.__c&&y.getSnapshotBeforeUpdate&&(P=y.getSnapshotBeforeUpdate(k,M)),J=h&&h.type===$&&h.key==null?h.props.children:h,C.__P&&
(h=c,l=(e=C.__P).namespaceURI,p=i=null,n.props&&n.props.__P!=e&&(n.__k.some(function(O){O&&ss(O,O)}),n.__k=null),c=n.__k&&
xn(n,0)),c=Hr(e,J,t,n,o,l,i,a,c,p,m),C.__P&&(t.__e=null,c=h),t.__u&=-161,v&&v.some(Sn),y.__h.length&&a.push(y),1&y.__g&&
(y.__g&=-4)}catch(O){if(a.length=g,t.__v=null,p||i)if(O&&O.then){if(t.__u|=128|p,i){for(~(U=i.indexOf(c||void 0))||(U=i.
length);(E=i[U-1])&&E.nodeType==8;)U--;for(;U<i.length;U++)if(E=i[U])if(i[U]=null,B){if(E==Z)break}else{if(E.nodeType!=8)
break;E.data.startsWith("$s")&&(Z=Xo(B=E))}}if(!B){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;B=c}(h=Xo(B=t.__c.
__z||(t.__c.__z=B)))?(t.__e=B,c=h):t.__e=c,c=c&&c.nextSibling}else i&&i.some(Sn);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),
t.__k.some(function(j){j&&(j.__=t)}),O&&O.then||Vr(t),(h=n.__c)&&h.__v!=t&&((t.__c=h).__v=t),ae.__e(O,t,n)}}else c=t.__e=
Xu(n.__e,t,n,o,l,i,a,p,m,e);return(h=ae.diffed)&&h(t),c}function Xo(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=
e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(
e)}}function Vr(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Vr))}function Ir(e,t,n){for(var o=0;o<n.length;)ls(n[o++],
n[o++],n[o++]);ae.__c&&ae.__c(t,e),e.some(function(l){try{e=l.__h,l.__h=[],e.some(function(i){i.call(l)})}catch(i){ae.__e(
i,l.__v)}})}function Xu(e,t,n,o,l,i,a,c,p,m){var h,v,g,y,k,M,P,C,b=n.props||tl,A=t.props,x=t.type;if(x=="svg"?l="http://\\
www.w3.org/2000/svg":x=="math"?l="http://www.w3.org/1998/Math/MathML":l||(l="http://www.w3.org/1999/xhtml"),i){for(h=0;h<
i.length;h++)if((k=i[h])&&(x?k.localName==x:k.nodeType==3)){e=k,i[h]=null;break}}if(!e){if(C=m.ownerDocument||document,!x)
return C.createTextNode(A);e=C.createElementNS(l,x,A.is?A:m),c&&(ae.__m&&ae.__m(t,i),c=!1),i=null}if(x){if(m=x=="templat\\
e"&&e.content||e,i=x=="textarea"&&A.defaultValue!=null?null:i&&Dr.call(m.childNodes),!c&&i)for(b={},h=0;h<e.attributes.length;h++)
b[(k=e.attributes[h]).name]=k.value;for(h in b)k=b[h],h=="dangerouslySetInnerHTML"?g=k:h=="children"||h in A||h=="value"&&
"defaultValue"in A||h=="checked"&&"defaultChecked"in A||Yo(e,h,null,k,l);for(h in A)k=A[h],h=="children"?y=k:h=="dangero\\
uslySetInnerHTML"?v=k:h=="value"?M=k:h=="checked"?P=k:c&&typeof k!="function"||b[h]===k||Yo(e,h,k,b[h],l);v?(c||g&&(v.__html==
g.__html||v.__html==e.innerHTML)||(e.innerHTML=v.__html),t.__k=[]):(g&&(e.textContent=""),(x=="foreignObject"||l=="http:\\
//www.w3.org/1998/Math/MathML"&&Yu.test(x))&&(l="http://www.w3.org/1999/xhtml"),Hr(m,y,t,n,o,l,i,a,i?i[0]:n.__k&&xn(n,0),
c,p),i&&i.some(Sn)),c&&x!="textarea"||(h="value",x=="progress"&&M==null?e.removeAttribute(h):M==null||M===e[h]&&(x!="pro\\
gress"||M)||Yo(e,h,M,b[h],l),h="checked",P!=null&&P!=e[h]&&Yo(e,h,P,b[h],l))}else b===A||c&&e.data==A||(e.data=A);return e}
function ls(e,t,n,o){try{typeof e=="function"?t?t.__x=e(t)||1:o&&(o=o.__c||o.__e)&&(t=o.__x)&&(o.__x=null,typeof t=="fun\\
ction"?t():e(null)):e.current=t}catch(l){ae.__e(l,n)}}function ss(e,t,n){var o,l,i,a;if(ae.unmount&&ae.unmount(e),!(o=e.
ref)||o.current&&o.current!=e.__e||ls(o,null,t,e),o=e.__c){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(c){
ae.__e(c,t)}o.__P=o.__n=null}if(o=e.__k)for(a=0;a<o.length;a++)o[a]&&ss(o[a],t,typeof e.type!="function"||n&&!e.props.__P);
n||((o=e.__c)&&(o=o.__z)&&(l=Xo(o,i=[]))&&(o==e.__e&&i.some(Sn),Sn(l),Sn(o)),Sn(e.__e)),e.__e=e.__c=e.__=null}function ec(e,t,n){
return this.constructor(e,n)}function Wr(e,t){var n,o,l,i;ae.__&&ae.__(e,t),t.nodeType==9&&(t=t.documentElement),o=(n=e&&
32&e.__u)?null:t.__k,t.__k=Qo($,{children:[e]}),l=[],i=[],os(t,t.__k,o||tl,tl,t.namespaceURI,o?null:t.firstChild?Dr.call(
t.childNodes):null,l,o?o.__e:t.firstChild,n,i),Ir(l,t.__k,i),t.__k.props.children=null}ae={__e:function(e,t,n,o){for(var l,i,a;t=t.__;)if((l=t.__c)&&(t=l.__v)&&!(1&l.__g)){l.__g|=4;try{if((a=(i=l.constructor)&&
i.getDerivedStateFromError)&&l.setState(i.getDerivedStateFromError(e)),l.componentDidCatch&&(l.componentDidCatch(e,o||{}),
a=1),a&&8&l.__g)return void(l.__g|=2)}catch(c){e=c}}throw el=0,e}},Lr=0,ju=function(e){return e!=null&&e.constructor===xo},
Zo.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=kn({},this.state)),typeof e=="function"&&
(e=e(kn({},n),this.props)),e&&(kn(n,e),this.__v&&(t&&this.__k.push(t),Pr(this)))},Zo.prototype.forceUpdate=function(e){this.
__v&&(this.__g|=4,e&&this.__h.push(e),Pr(this))},Zo.prototype.render=$,an=[],el=0,Cr=function(e,t){return e.__v.__b-t.__v.
__b},Jo=Symbol(),Or=/(PointerCapture)$|Capture$/i,ns=0,ts={},Ku=0;var Yr,dt,zr,rs=Object.is,ol=0,Jr=[],ll=[],Ke=ae,Ur=Ke.__r,Br=Ke.diffed,Gr=Ke.__c,qr=Ke.unmount;function sl(e){var t=Yr++;
Ke.__h&&Ke.__h(dt,t,ol||e),ol=0;var n=dt.__H||(dt.__H={__:[],__h:[]});return n.__[t]||(n.__[t]={})}function Be(e){return ol=
1,tc(ei,e)}function tc(e,t,n){var o,l=sl(2);return l.t=e,l.__c||(l.__=[n?n(t):ei(void 0,t),function(i){var a=(l.__N||l.__)[0],
c=l.t(a,i);rs(a,c)||(l.__N=[c,l.__[1]],l.__c.setState({}))}],l.__c=dt,dt.__f||(dt.__f=!0,dt.shouldComponentUpdate=(o=dt.
shouldComponentUpdate,function(i,a,c){var p=this.__H;if(!p)return!0;var m=!1,h=this.props!=i;if(p.__.some(function(g){g.
__N&&(m=!0,rs(g.__[0],g.__N[0])||(h=!0))}),o){var v=o.call(this,i,a,c);return m?v||h:v}return!m||h}))),l.__}function pt(e,t){
var n=sl(3);!Ke.__s&&Xr(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,dt.__H.__h.push(n))}function Ot(e){return ol=5,Rn(function(){return{current:e}},[])}function Rn(e,t){var n=sl(7);return Xr(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function Qr(){for(var e=sl(11),t=dt.__v;!e.__;){var n=t.__c||t,o=n.__m||!t.__&&(n.__m=["P0",0]);o&&(e.__=o[0]+"-"+o[1]++),
t=t.__}return e.__}function Zr(e){for(var t,n=[],o=function(){try{Ro(t)}catch(l){e?Ke.__e(l,{__:(t=t.__P)&&t.__v}):(t.__c=
function(){throw l},n.push(t))}};t=ll.shift();)o();ll=n}function nc(){var e;do for(Zr(1);e=Jr.shift();){var t=e.__H;if(e.
__P&&t)try{t.__h.some(Ro),t.__h.some(is),t.__h=[]}catch(n){t.__h=[],Ke.__e(n,e.__v)}}while(ll.length)}Ke.__k=Zr,Ke.__r=function(e){
Ur&&Ur(e);var t=e.__c,n=t.__H;n&&(dt==t?t.__h=[]:(n.__h.some(Ro),n.__h.some(is)),n.__h=[],n.__.some(function(o){o.__N&&(o.
__=o.__N),o.u=o.__N=void 0})),dt=t,Yr=0},Ke.diffed=function(e){Br&&Br(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&Kr(Jr.
push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),dt=null},Ke.__c=function(e,t){t.some(function(n){try{n.__h.some(Ro),
n.__h=n.__h.filter(function(o){return!o.__||is(o)})}catch(o){n.__h=[function(){throw o}]}}),Gr&&Gr(e,t)},Ke.unmount=function(e){
qr&&qr(e);var t,n,o=e.__c;o&&o.__H&&(o.__H.__.some(function(l){try{if(l.__P&&l.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||
!n.__c.__P);)n=n.__;n=n&&n.__c}l.__P=n,Kr(ll.push(l))}else Ro(l)}catch(i){t=i}}),o.__H=void 0,t&&Ke.__e(t,o.__v))};var jr=typeof requestAnimationFrame==
"function";function oc(e){var t=function(){clearTimeout(n),jr&&cancelAnimationFrame(o),setTimeout(e)},n=setTimeout(t,35),
o=jr&&requestAnimationFrame(t)}function Kr(e){e!=1&&zr==Ke.requestAnimationFrame||((zr=Ke.requestAnimationFrame)||oc)(nc)}
function Ro(e){var t=e.__c;typeof t=="function"&&(e.__c=void 0,t())}function is(e){e.__c=e.__()}function Xr(e,t){return!e||
e.length!=t.length||t.some(function(n,o){return!rs(n,e[o])})}function ei(e,t){return typeof t=="function"?t(e):t}var as=new Intl.NumberFormat("en",{maximumFractionDigits:0}),us=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
lc=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),sc=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),rc=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),ic=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),ac="–",cs=e=>t=>t==null?ac:e(t),Ae=cs(e=>Math.abs(e)<10?
us.format(e):as.format(e)),Ge=cs(e=>e<1e3?\`\${Ae(e)} ms\`:e<6e4?\`\${us.format(e/1e3)} s\`:\`\${as.format(e/6e4)} min\`),Tn=e=>{
if(e<6e4)return Ge(Math.max(0,e));let t=i=>Math.floor(e/i),[n,o,l]=[t(1e3),t(6e4),t(36e5)];return l===0?\`\${o} min \${n%60}\\
 s\`:l<24?\`\${l} h \${o%60} min\`:\`\${t(864e5)} d \${l%24} h\`},Zn=cs(e=>e<2**30?\`\${Ae(e/2**20)} MiB\`:\`\${us.format(e/2**30)} Gi\\
B\`),xt=e=>lc.format(e),ti=e=>sc.format(e),rl=e=>rc.format(e),il=e=>ic.format(e),be=(e,t,n=\`\${t}s\`)=>\`\${as.format(e)} \${e===
1?t:n}\`;var ni="sworm token",fs=sessionStorage.getItem(ni)??"",oi=e=>{fs=e,sessionStorage.setItem(ni,e)},To=class extends Error{},
al=e=>e instanceof TypeError?"The node does not respond":e.message,Jt=async(e,{body:t,signal:n}={})=>{let o=fs===""?{}:{
authorization:\`Bearer \${fs}\`};t!==void 0&&(o["content-type"]="application/json");let l=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},i=await fetch(e,{headers:o,...l,...n===void 0?{}:{signal:n}});if(i.ok)return i;let{error:a}=await i.json().
catch(()=>({})),c=a??\`The node responded with status \${i.status}\`;throw i.status===401?new To(c):new Error(c)},Eo=(e,t)=>{
let n=Object.entries(t).filter(([,l])=>l!==void 0&&l!==""),o=new URLSearchParams(n.map(([l,i])=>[l,String(i)])).toString();
return o===""?e:\`\${e}?\${o}\`};var uc=e=>{try{return decodeURIComponent(e)}catch{return e}},cc=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(uc),query:Object.fromEntries(new URLSearchParams(n))}},X=(e,t={})=>Eo(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),ul=e=>X(["node",e]),Xn=(e,t)=>X(["process",e,t]),Rt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},Se=()=>{let[e,t]=Be(location.hash);return pt(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),cc(
e)};var fc=Symbol.for("pv"),dc=0;function s(e,t,n,o,l,i){t||(t={});var a,c,p=t;if("ref"in p&&typeof e!="function")for(c in p={},t)c=="ref"?a=t[c]:p[c]=t[c];
var m={type:e,props:p,key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:fc,__v:--dc,__i:-1,__u:0};return(l||
i)&&(m.__source=l,m.__self=i),ae.vnode&&ae.vnode(m),m}var rt=({node:e})=>s("a",{href:ul(e),children:e}),Nt=({class:e,name:t,sworm:n})=>s("a",{class:e,href:Xn(n,t),children:t}),
un=({children:e,level:t})=>s("span",{class:\`status \${t}\`,children:e}),mt=({ms:e})=>{let t=rl(e)===rl(Date.now());return s(
"time",{dateTime:new Date(e).toISOString(),title:il(e),children:t?xt(e):\`\${rl(e)}, \${xt(e)}\`})},De=({children:e,live:{data:t,
error:n}})=>s($,{children:[n===void 0?null:s("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?s("p",{class:"\\
empty",children:"Loading…"}):null:e(t)]});var pc=2e3,mc=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},li=(e,t,n,o)=>{
let[{dataUrl:l,...i},a]=Be({});return pt(()=>mc(async c=>{let p=m=>{c.aborted||a({data:m,dataUrl:e})};for(;!c.aborted;){
try{await o(await Jt(e,{signal:c}),p)}catch(m){if(c.aborted)return;a(({data:h,dataUrl:v=e})=>({...h===void 0?{}:{data:h,
dataUrl:v},error:al(m),needsToken:m instanceof To}))}await new Promise(m=>setTimeout(m,t))}}),[e,t,n]),{...i,isStale:l!==
e}},ge=(e,t,n,o=0)=>li(Eo(e,t),n,o,async(l,i)=>i(await l.json())),hc=/^event: (\\w+)\\ndata: (.*)$/ms,si=e=>li(Eo("view",e),
pc,0,async({body:t},n)=>{let o=t.pipeThrough(new TextDecoderStream).getReader(),l="";for(let i=await o.read();!i.done;i=
await o.read()){let a=(l+i.value).split(\`

\`);l=a.pop();for(let c of a){let[,p,m]=hc.exec(c)??[];if(p==="value"&&n(JSON.parse(m)),p==="end")throw new Error(JSON.parse(
m))}}});var _c=2e3,gc=100,ri={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},yc={warning:"warning",error:"critical"},vc=({
atMs:e,count:t,level:n,names:o,node:l,sworm:i,text:a,untilMs:c})=>{let p=i===void 0,[m]=o,h=p?ul(l):o.length===1?Xn(i,m):
void 0;return s("li",{children:[s(mt,{ms:c}),s("div",{children:[n==="info"?null:s(un,{level:yc[n],children:n})," ",h===void 0?
a:s("a",{href:h,children:a})," ",p?null:s("small",{children:["on ",s(rt,{node:l})]}),t>1&&xt(e)!==xt(c)?s("small",{children:[
", since ",xt(e)]}):null,p||o.length<2?null:s("div",{class:"names",children:[o.map(v=>s(Nt,{name:v,sworm:i},v)),t>o.length?
s("small",{children:["and ",be(t-o.length,"other")]}):null]})]})]})},wc=({atMs:e,kind:t,node:n,sworm:o="",text:l})=>[e,n,
t,o,l].join(" "),ii=()=>{let{query:{before:e,group:t=""}}=Se(),n=ri[t]?.kinds.join()??"",o=ge("happened",{kinds:n,before:e,
limit:gc},_c);return s("section",{"aria-labelledby":"events",children:[s("header",{children:[s("h2",{id:"events",children:"\\
Events"}),s("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(ri).map(([l,{label:i}])=>s("a",
{href:X(["events"],{group:l}),"aria-current":l===t?"true":void 0,children:i},l))})]}),s(De,{live:o,children:({events:l,next:i})=>s(
$,{children:[l.length===0?s("p",{class:"empty",children:"Nothing happened"}):null,s("ol",{class:"list timeline",children:l.
map(a=>s(vc,{...a},wc(a)))}),s("p",{class:"pages",children:[e===void 0?null:s("a",{href:X(["events"],{group:t}),children:"\\
Latest events"}),i===void 0?null:s("a",{href:X(["events"],{group:t,before:i}),children:"Earlier events"})]})]})})]})};var Gt=({act:e,disabled:t=!1,isDangerous:n=!1,label:o,question:l})=>{let i=Ot(null),[a,c]=Be(),[p,m]=Be(!1),h=async()=>{
m(!0);try{await e()}catch(g){c(al(g))}m(!1)};return s($,{children:[s("button",{type:"button",disabled:t||p,onClick:()=>{
c(void 0),i.current.showModal()},children:p?\`\${o}…\`:o}),s("dialog",{ref:i,children:s("form",{method:"dialog",children:[
s("p",{children:l}),s("button",{type:"submit",children:"Cancel"})," ",s("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:h,children:o})]})}),a===void 0?null:s("p",{class:"error",role:"alert",children:a})]})};var cl=200,bc=80,Sc=(e,t)=>typeof t=="object"&&t!==null&&"~redacted"in t?"<redacted>":t,fl=e=>{let t=JSON.stringify(e,Sc,
2)??"",n=t.replace(/\\n */g," ");return n.length<=bc?n:t},ai=(e,t,n)=>\`\${Ae(Math.min(e+1,n))}–\${Ae(Math.min(e+t,n))} of\\
 \${Ae(n)}\`,dl=({text:e})=>{let t=Rn(()=>e.split(\`
\`),[e]),[n,o]=Be(0),l=n<t.length?n:0,i=l+cl;return s($,{children:[s("pre",{class:"code",children:t.slice(l,i).join(\`
\`)},l),t.length<=cl?null:s("p",{class:"pages",children:[s("button",{type:"button",disabled:l===0,onClick:()=>o(l-cl),children:"\\
Previous"}),s("span",{class:"hint",children:["Lines ",ai(l,cl,t.length)]}),s("button",{type:"button",disabled:i>=t.length,
onClick:()=>o(i),children:"Next"})]})]})},pl=({count:e,size:t})=>{let{path:n,query:o}=Se(),l=Number(o.from??0),i=a=>X(n,
{...o,from:a>0?a:void 0});return l===0&&e<=t?null:s("p",{class:"pages",children:[s("span",{children:l===0?null:s("a",{href:i(
l-t),children:"Previous page"})}),s("span",{class:"hint",children:ai(l,t,e)}),s("span",{children:l+t>=e?null:s("a",{href:i(
l+t),children:"Next page"})})]})};var kc=e=>{try{return fl(JSON.parse(e))}catch{return e}},ps=({id:e,isCut:t,text:n})=>{let{path:o,query:l}=Se();return n===
void 0?s("p",{class:"hint",children:"Hidden: it was stored without the paths of its secrets"}):s($,{children:[s(dl,{text:t?
\`\${n}…\`:kc(n)}),t?s("a",{href:X(o,{...l,whole:e}),children:"Show all"}):null]})},xc=[[/^Activity\\.retry\\/(.*)\\/\\d+$/s,
"retry"],[/^DurableQueue\\/(.*)\\/\\w+$/s,"job"],[/^raceAll\\/(?:Activity\\/)?(.*)$/s,"race"]],ms=({isCompensation:e,kind:t,name:n})=>{
if(t==="child")return{name:n.slice(0,n.lastIndexOf("/")),kind:t};let o=xc.find(([l])=>l.test(n));return o===void 0?{name:n,
kind:e?"compensation":t}:{name:o[0].exec(n)[1],kind:o[1]}},Rc=({step:e})=>{let{kind:t,name:n}=ms(e),o=e.name.slice(n.length+
1);return s("span",{class:"name",children:[s("b",{children:t==="child"?s("a",{href:X(["execution",n,o]),children:n}):n}),
" ",s("small",{children:[t,t==="child"?\` \${o.slice(0,8)}\`:null,e.attempts===1?null:\`, \${be(e.attempts,"attempt")}\`,e.untilMs===
void 0?null:s($,{children:[", until ",s(mt,{ms:e.untilMs})]})]})]})},ds=({endMs:e,outcome:t,startMs:n},o)=>Math.max(n,e??
(t==="abandoned"?n:o)),Tc=({axis:{fromMs:e,lengthMs:t,nowMs:n},step:o})=>{let{error:l,isEstimated:i,lastAttempts:a,outcome:c,
result:p,startMs:m}=o,h=g=>\`\${100*g/t}%\`,v=s($,{children:[s(Rc,{step:o}),s("span",{class:\`outcome \${c}\`,children:c}),s("\\
span",{class:"track",children:a.map((g,y)=>{let k=ds(g,n)-g.startMs;return s("i",{class:g.outcome,style:{left:h(g.startMs-
e),width:h(k)},title:\`\${il(g.startMs)}: \${g.outcome}, \${Tn(k)}\`},y)})}),s("span",{class:"took number",title:i?"Counted f\\
rom the step before it":void 0,children:c==="abandoned"?null:\`\${i?"≈ ":""}\${Tn(ds(o,n)-m)}\`})]});return p===void 0&&l===
void 0?s("div",{class:"step",children:v}):s("details",{open:l!==void 0,children:[s("summary",{class:"step",children:v}),
s("dl",{class:"facts",children:Object.entries({"Last error":l,Result:p}).map(([g,y])=>y&&s("div",{class:y===l?"failure":
void 0,children:[s("dt",{children:g}),s("dd",{children:s(ps,{...y})})]},g))})]})},ui=({nowMs:e,steps:t})=>{if(t.length===
0)return s("p",{class:"empty",children:"No steps"});let n=t[0].startMs,o=Math.max(1,...t.map(l=>ds(l,e)-n));return s($,{
children:[s("div",{class:"step axis",children:s("small",{children:[s(mt,{ms:n}),s("span",{children:["+",Tn(o/2)]}),s("sp\\
an",{children:["+",Tn(o)]})]})}),s("ol",{class:"steps","aria-label":"Steps",children:t.map(l=>s("li",{children:s(Tc,{step:l,
axis:{fromMs:n,lengthMs:o,nowMs:e}})},l.index))})]})};var fi=e=>e>=48&&e<=57,ci=(e,t)=>{let n=t;for(;n<e.length&&fi(e.charCodeAt(n));)n++;return n},eo=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let o=n;for(;o>0&&fi(e.charCodeAt(o-1));)o--;let[l,i]=[ci(e,
o),ci(t,o)];if(l>o&&i>o&&l!==i)return l-i;let[a,c]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-c};var Ec=(e,t)=>typeof e=="string"&&typeof t=="string"?eo(e,t):Number(e??-1)-Number(t??-1),Mc=(e,t,n)=>{let o=t.find(({id:i})=>i===
n.replace(/^-/,""));if(o===void 0)return e;let l=n.startsWith("-")?-1:1;return e.toSorted((i,a)=>l*Ec(o.value(i),o.value(
a)))},to=({caption:e,columns:t,empty:n,keyOf:o,rows:l,sort:i=""})=>{let{path:a,query:c}=Se(),p=c.sort??i,m=({id:g,isText:y})=>{
let[k,M]=y?[g,\`-\${g}\`]:[\`-\${g}\`,g];Rt(X(a,{...c,sort:p===k?M:k}),!0)},h=g=>p===g?"ascending":p===\`-\${g}\`?"descending":"n\\
one",v=({isMinor:g,isText:y})=>\`\${y?"":"number"} \${g?"minor":""}\`.trim();return l.length===0?s("p",{class:"empty",children:n}):
s("table",{children:[s("caption",{class:"unseen",children:e}),s("thead",{children:s("tr",{children:t.map(g=>s("th",{scope:"\\
col",class:v(g),"aria-sort":h(g.id),children:s("button",{type:"button",onClick:()=>m(g),children:g.label})},g.id))})}),s(
"tbody",{children:Mc(l,t,p).map(g=>s("tr",{children:t.map(y=>s("td",{class:v(y),children:y.render(g)},y.id))},o(g)))})]})};var hs=5e3,pi={Running:"active",Suspended:"active",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",
NotStarted:"warning"},_s=({status:e})=>s("span",{class:\`status \${pi[e]}\`,children:e}),di=(e,t,n)=>({id:e,label:t,value:o=>n(
o)??null,render:o=>n(o)===void 0?null:s(mt,{ms:n(o)})}),Pc=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,render:({
id:t,key:n,reason:o})=>s($,{children:[s("a",{href:X(["execution",e,t]),children:n||t}),o===void 0?null:s("div",{class:"e\\
rror sentence",children:o})]})},{id:"status",label:"Status",isText:!0,value:t=>t.status,render:t=>s(_s,{...t})},{...di("\\
started","Started",t=>t.startedMs),isMinor:!0},{...di("since","Since",t=>t.sinceMs),isMinor:!0}],mi=({executions:e,next:t,
workflow:n})=>s(to,{caption:\`Executions of \${n}\`,columns:Pc(n),rows:e,keyOf:({id:o})=>o,empty:t===void 0?"No such execut\\
ion":"None among these"}),Ac=({workflow:e})=>{let{path:t,query:{after:n,status:o}}=Se();return s(De,{live:ge("executions",
{workflow:e,status:o,after:n},hs),children:l=>s($,{children:[s(mi,{workflow:e,...l}),s("p",{class:"pages",children:[s("a",
{href:X(t,{status:o}),children:"Newest first"}),l.next===void 0?null:s("a",{href:X(t,{status:o,after:l.next}),children:"\\
Next page"})]})]})})},hi=(e,t)=>t===void 0?Object.values(e).reduce((n,o)=>n+o):e[t],Lc=({counts:e})=>{let{path:t,query:n}=Se();
return s("nav",{class:"counts","aria-label":"Status",children:[[void 0,"ok"],...Object.entries(pi)].map(([o,l])=>{let i=hi(
e,o);return s("a",{href:X(t,{status:o}),"aria-current":o===n.status?"true":void 0,children:[s("b",{class:i===0?"none":l,
children:Ae(i)})," ",o??"All"]},o)})})},Cc=({workflow:e})=>{let{path:t,query:{after:n,from:o,order:l,status:i}}=Se();return s(
De,{live:ge("newest",{workflow:e,status:i,from:o},hs),children:({counts:a,error:c,executions:p,isComplete:m,listed:h,pageSize:v})=>s(
$,{children:[s(Lc,{counts:a}),c===void 0?null:s("p",{class:"error",role:"alert",children:["These may be outdated. ",c]}),
m?null:s("p",{class:"empty",children:"Still counting: some executions are missing"}),l==="id"||n!==void 0?s(Ac,{workflow:e}):
s($,{children:[s(mi,{workflow:e,executions:p}),s(pl,{count:h,size:v}),h>=hi(a,i)?null:s("p",{class:"empty",children:["Th\\
ese are the newest. ",s("a",{href:X(t,{status:i,order:"id"}),children:"List all by id"})]})]})]})})},Oc=({workflow:e})=>s(
"form",{class:"find",onSubmit:t=>{t.preventDefault(),Rt(X(["execution",e,String(new FormData(t.currentTarget).get("key"))]))},
children:[s("input",{name:"key","aria-label":"Key or id of an execution",placeholder:"Key or id",autocomplete:"off",required:!0}),
s("button",{type:"submit",children:"Open"})]}),_i=({chosen:e})=>{let t=ge("workflows",{},hs),n=e||t.data?.[0];return s("\\
section",{children:[s("header",{children:[s("h2",{children:"Workflows"}),s("nav",{class:"choices","aria-label":"Workflow\\
s",children:t.data?.map(o=>s("a",{href:X(["workflows",o]),"aria-current":o===n?"true":void 0,children:o},o))}),n===void 0?
null:s(Oc,{workflow:n})]}),s(De,{live:t,children:()=>n===void 0?s("p",{class:"empty",children:"No node runs a workflow"}):
s(Cc,{workflow:n},n)})]})};var Nc=3e3,gi=({status:e})=>["Running","Suspended","Stuck"].includes(e),Dc=({timeline:e})=>{let{count:t,current:n,nowMs:o,
pageSize:l,sinceMs:i=o,startedMs:a,status:c}=e,{path:p}=Se();return s("dl",{class:"summary",children:[s("div",{children:[
s("dt",{children:"Status"}),s("dd",{children:s(_s,{status:c})})]}),a===void 0?null:s($,{children:[s("div",{children:[s("\\
dt",{children:"Started"}),s("dd",{children:s(mt,{ms:a})})]}),s("div",{children:[s("dt",{children:"Duration"}),s("dd",{children:Tn(
(gi(e)?o:i)-a)})]})]}),n.map(m=>{let{kind:h,name:v}=ms(m),g=X(p,{from:m.index-m.index%l});return s("div",{children:[s("d\\
t",{class:"sentence",children:[m.outcome==="waiting"?"waits for":m.outcome," ",h]}),s("dd",{children:t>l?s("a",{href:g,children:v}):
v})]},m.index)})]})},Fc=({timeline:{error:e,payload:t,result:n,showsValues:o}})=>o?s("div",{class:"columns",children:Object.
entries({Payload:t,Result:n,Error:e}).map(([l,i])=>i&&s("div",{class:i===e?"failure":void 0,children:[s("h3",{children:l}),
s(ps,{...i})]},l))}):s("p",{class:"empty",children:"To see payloads, results and errors, give Observe.layer the options \\
states: true and token"}),yi=({id:e,workflow:t})=>{let{from:n,whole:o}=Se().query,[l,i]=Be(0),a=ge("timeline",{workflow:t,
id:e,from:n,whole:o},Nc,l),c=a.data?.key||e,p=m=>async()=>{await Jt(m,{body:{workflow:t,id:e}}),i(h=>h+1)};return s("sec\\
tion",{class:"execution",children:[s("header",{children:[s("h2",{children:[s("a",{href:X(["workflows",t]),children:t}),"\\
 / ",c]}),a.data?.id===c?null:s("span",{class:"hint",children:a.data?.id}),a.data===void 0||!gi(a.data)?null:s("div",{class:"\\
actions",children:[s(Gt,{label:"Resume",question:\`Resume \${c}? A step at which it is stuck runs again.\`,act:p("resume"),
disabled:a.data.status==="Running"}),s(Gt,{label:"Interrupt",question:\`Interrupt \${c} and its children for good? Its com\\
pensations will run.\`,act:p("interrupt"),isDangerous:!0})]})]}),s(De,{live:a,children:m=>s($,{children:[s(Dc,{timeline:m}),
m.reason?s("p",{class:"reason sentence",children:m.reason}):null,s("h3",{children:["Timeline ",s("small",{children:be(m.
count,"step")})]}),s(ui,{steps:m.steps,nowMs:m.nowMs}),s(pl,{count:m.count,size:m.pageSize}),s(Fc,{timeline:m})]})})]})};var no=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([o,l])=>[o,t(l)]))};var ml=e=>{let t=e[0]?.length??0,n=e.map(o=>o.findIndex(l=>l!==null)).filter(o=>o>=0);return Math.max(0,Math.min(...n,t-
12))};var Hc=6e4,$c=3,Vc=50,Ic=250,gs=e=>{let t=e.filter(n=>n!==null).sort((n,o)=>n-o);return t[t.length>>1]??null},Wc=e=>e.filter(
t=>t!==null).length>e.length/2?gs(e):null,zc=({cordoned:e,isSilent:t,status:n},{lag:o,p99:l},i)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:o!==null&&o>Ic?["warning","overloaded"]:l!==null&&l>i?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],vi={critical:0,warning:1,unknown:2,ok:3},oo=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Hc/e)),o=t.map(({series:a})=>no(a,c=>c.slice(-n))),l=o.map(a=>no(a,gs)),i=Math.max(Vc,(gs(l.map(({p99:a})=>a))??
0)*$c);return t.map((a,c)=>{let p=l[c],[m,h]=zc(a,no(o[c],Wc),i);return{node:a,level:m,status:h,recent:p}}).sort((a,c)=>vi[a.
level]-vi[c.level]||eo(a.node.node,c.node.node))};var Uc={ok:"✓",warning:"!",critical:"✕"},ys=8,Bc=({nodes:e})=>s($,{children:[e.slice(0,ys).map(({node:{node:t},status:n},o)=>s(
"span",{children:[o===0?"":", ",s(rt,{node:t})," (",n,")"]},t)),e.length>ys?\` and \${be(e.length-ys,"more node")}\`:null]}),
Gc=({nodes:e,text:t})=>{let n=e.find(({node:{node:i},status:a})=>t.startsWith(\`"\${i}" is \${a}\`))?.node.node,o=e.filter(({
node:{node:i}})=>i!==n),l=n!==void 0?". Also look at ":t===""?"Look at ":". Look at ";return s($,{children:[n===void 0?t:
s($,{children:["Node ",s(rt,{node:n}),t.slice(\`"\${n}"\`.length)]}),o.length===0?null:s($,{children:[l,s(Bc,{nodes:o})]})]})},
wi=({live:{data:e,error:t}})=>{if(t!==void 0)return s("p",{class:"health critical",role:"alert",children:["✕ ",t]});if(e===
void 0)return s("p",{class:"health",children:"Loading…"});let{findings:n,level:o,text:l}=e.health,i=oo(e).filter(({level:c})=>c===
"warning"||c==="critical"),a=o==="ok"&&i.length>0?"warning":o;return s("div",{class:\`health \${a}\`,children:[s("p",{role:"\\
status",children:[s("span",{"aria-hidden":"true",children:Uc[a]})," ",s(Gc,{nodes:i,text:a===o?l:""})]}),n.length===0?null:
s("details",{children:[s("summary",{children:"What is wrong, and what to do"}),s("ul",{children:n.map(({advice:c,condition:p,
text:m})=>s("li",{children:[p===void 0?m:\`\${m} [\${p}]\`,c===void 0?null:s("small",{children:c})]},m))})]})]})};var bi=[5,15,60],qc=15,vs=({query:e})=>bi.find(t=>String(t)===e.minutes)??qc,lo=({minutes:e})=>{let{path:t,query:n}=Se();
return s("label",{class:"period",children:["Last"," ",s("select",{value:e,onChange:({currentTarget:{value:o}})=>Rt(X(t,{
...n,minutes:o}),!0),children:bi.map(o=>s("option",{value:o,children:[o," minutes"]},o))})]})};var jc=3e3,Mo={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},Kc=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((l,i)=>l+i,0),
o=Object.entries(t).map(([l,i])=>\`\${Mo[l]}: \${Ge(i)}\`);return s("span",{class:"parts",title:o.join(\`
\`),children:[s("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([l,i])=>s("i",{class:l,style:{width:\`\${i/
n*100}%\`}},l))}),Mo[e]]})},Si=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,render:({message:e,sworm:t,
type:n})=>s($,{children:[s("strong",{children:e})," ",s("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Ca\\
lls",value:({calls:e})=>e,render:({calls:e})=>Ae(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,render:({
errors:e})=>s("span",{class:e>0?"bad":"",children:Ae(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,render:({
mean:e})=>Ge(e)},{id:"p99",label:"p99",value:({p99:e})=>e,render:({p99:e})=>Ge(e)},{id:"mostly",label:"Most of the time",
isText:!0,value:({mostly:e})=>Mo[e],render:e=>s(Kc,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>ki(
e)?.node??"",render:e=>{let t=ki(e);return t===void 0?null:s($,{children:[s(rt,{...t})," ",s("small",{children:Ge(t.p99)})]})}}],
ki=({nodes:e})=>e.toSorted((t,n)=>n.p99-t.p99)[0],Yc=(e,t)=>e.flatMap(n=>{let o=n.nodes.find(({node:l})=>l===t);return o===
void 0?[]:[{...n,...o,nodes:[]}]}),ws=({minutes:e,node:t})=>{let n=ge("messages",{minutes:e},jc),o=t===void 0?Si:Si.filter(
({id:l})=>l!=="slowest");return s(De,{live:n,children:({messages:l,silent:i})=>s($,{children:[s(to,{caption:"Messages wi\\
th their response times",columns:o,rows:t===void 0?l:Yc(l,t),keyOf:({message:a,sworm:c,type:p})=>JSON.stringify([c,p,a]),
sort:"-p99",empty:\`No calls in the last \${be(e,"minute")}\`}),i.length>0&&t===void 0?s("p",{class:"hint",children:["Witho\\
ut the calls of ",i.join(", "),", which sent no data"]}):null]})})},xi=({minutes:e})=>s("section",{"aria-labelledby":"me\\
ssages",children:[s("header",{children:[s("h2",{id:"messages",children:"Messages"}),s(lo,{minutes:e})]}),s(ws,{minutes:e})]});var Jc="uplot",Qc="u-hz",Zc="u-vt",Xc="u-title",ef="u-wrap",tf="u-under",nf="u-over",of="u-axis",Pn="u-off",lf="u-select",
sf="u-cursor-x",rf="u-cursor-y",af="u-cursor-pt",uf="u-legend",cf="u-live",ff="u-inline",df="u-series",pf="u-marker",Ri="\\
u-label",mf="u-value",Ao="width",Lo="height";var Ti="bottom",so="left",bs="right",$s="#000",Ei=$s+"0",Ss="mousemove",Mi="mousedown",ks="mouseup",Pi="mouseenter",Ai="\\
mouseleave",Li="dblclick",hf="resize",_f="scroll",Ci="change",vl="dppxchange",Vs="--",po=typeof window<"u",Ms=po?document:
null,io=po?window:null,gf=po?navigator:null,ue,hl;function Ps(){let e=devicePixelRatio;ue!=e&&(ue=e,hl&&Ls(Ci,hl,Ps),hl=
matchMedia(\`(min-resolution: \${ue-.001}dppx) and (max-resolution: \${ue+.001}dppx)\`),An(Ci,hl,Ps),io.dispatchEvent(new CustomEvent(
vl)))}function ht(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function As(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ke(e,t,n){e.style[t]=n+"px"}function Dt(e,t,n,o){let l=Ms.createElement(e);return t!=null&&ht(l,
t),n?.insertBefore(l,o),l}function Tt(e,t){return Dt("div",e,t)}var Oi=new WeakMap;function qt(e,t,n,o,l){let i="transla\\
te("+t+"px,"+n+"px)",a=Oi.get(e);i!=a&&(e.style.transform=i,Oi.set(e,i),t<0||n<0||t>o||n>l?ht(e,Pn):As(e,Pn))}var Ni=new WeakMap;
function Di(e,t,n){let o=t+n,l=Ni.get(e);o!=l&&(Ni.set(e,o),e.style.background=t,e.style.borderColor=n)}var Fi=new WeakMap;
function Hi(e,t,n,o){let l=t+""+n,i=Fi.get(e);l!=i&&(Fi.set(e,l),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
o?-t/2+"px":0,e.style.marginTop=o?-n/2+"px":0)}var Is={passive:!0},yf={...Is,capture:!0};function An(e,t,n,o){t.addEventListener(
e,n,o?yf:Is)}function Ls(e,t,n,o){t.removeEventListener(e,n,Is)}po&&Ps();function Ft(e,t,n,o){let l;n=n||0,o=o||t.length-
1;let i=o<=2147483647;for(;o-n>1;)l=i?n+o>>1:_t((n+o)/2),t[l]<e?n=l:o=l;return e-t[n]<=t[o]-e?n:o}function fa(e){return(n,o,l)=>{
let i=-1,a=-1;for(let c=o;c<=l;c++)if(e(n[c])){i=c;break}for(let c=l;c>=o;c--)if(e(n[c])){a=c;break}return[i,a]}}var da=e=>e!=
null,pa=e=>e!=null&&e>0,Sl=fa(da),vf=fa(pa);function wf(e,t,n,o=0,l=!1){let i=l?vf:Sl,a=l?pa:da;[t,n]=i(e,t,n);let c=e[t],
p=e[t];if(t>-1)if(o==1)c=e[t],p=e[n];else if(o==-1)c=e[n],p=e[t];else for(let m=t;m<=n;m++){let h=e[m];a(h)&&(h<c?c=h:h>
p&&(p=h))}return[c??me,p??-me]}function kl(e,t,n,o){let l=Ii(e),i=Ii(t);e==t&&(l==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Qt:ma,c=l==1?_t:Et,p=i==1?Et:_t,m=c(a(He(e))),h=p(a(He(t))),v=ao(n,m),g=ao(n,h);return n==10&&(m<0&&(v=he(v,-m)),h<0&&(g=
he(g,-h))),o||n==2?(e=v*l,t=g*i):(e=ya(e,v),t=xl(t,g)),[e,t]}function Ws(e,t,n,o){let l=kl(e,t,n,o);return e==0&&(l[0]=0),
t==0&&(l[1]=0),l}var zs=.1,$i={mode:3,pad:zs},Oo={pad:0,soft:null,mode:0},bf={min:Oo,max:Oo};function wl(e,t,n,o){return Rl(
n)?Vi(e,t,n):(Oo.pad=n,Oo.soft=o?0:null,Oo.mode=o?3:0,Vi(e,t,bf))}function re(e,t){return e??t}function Sf(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Vi(e,t,n){let o=n.min,l=n.max,i=re(o.pad,
0),a=re(l.pad,0),c=re(o.hard,-me),p=re(l.hard,me),m=re(o.soft,me),h=re(l.soft,-me),v=re(o.mode,0),g=re(l.mode,0),y=t-e,k=Qt(
y),M=nt(He(e),He(t)),P=Qt(M),C=He(P-k);(y<1e-24||C>10)&&(y=0,(e==0||t==0)&&(y=1e-24,v==2&&m!=me&&(i=0),g==2&&h!=-me&&(a=
0)));let b=y||M||1e3,A=Qt(b),x=ao(10,_t(A)),Y=b*(y==0?e==0?.1:1:i),F=he(ya(e-Y,x/10),24),J=e>=m&&(v==1||v==3&&F<=m||v==2&&
F>=m)?m:me,B=nt(c,F<J&&e>=J?J:Ht(J,F)),Z=b*(y==0?t==0?.1:1:a),U=he(xl(t+Z,x/10),24),E=t<=h&&(g==1||g==3&&U>=h||g==2&&U<=
h)?h:-me,G=Ht(p,U>E&&t<=E?E:nt(E,U));return B==G&&B==0&&(G=100),[B,G]}var kf=new Intl.NumberFormat(po?gf.language:"en-US"),
Us=e=>kf.format(e),gt=Math,yl=gt.PI,He=gt.abs,_t=gt.floor,Fe=gt.round,Et=gt.ceil,Ht=gt.min,nt=gt.max,ao=gt.pow,Ii=gt.sign,
Qt=gt.log10,ma=gt.log2,xf=(e,t=1)=>gt.sinh(e)*t,xs=(e,t=1)=>gt.asinh(e/t),me=1/0;function Wi(e){return(Qt((e^e>>31)-(e>>
31))|0)+1}function Cs(e,t,n){return Ht(nt(e,t),n)}function ha(e){return typeof e=="function"}function ne(e){return ha(e)?
e:()=>e}var Rf=()=>{},_a=e=>e,ga=(e,t)=>t,Tf=e=>null,zi=e=>!0,Ui=(e,t)=>e==t,Ef=/\\.\\d*?(?=9{6,}|0{6,})/gm,Ln=e=>{if(wa(e)||
fn.has(e))return e;let t=\`\${e}\`,n=t.match(Ef);if(n==null)return e;let o=n[0].length-1;if(t.indexOf("e-")!=-1){let[l,i]=t.
split("e");return+\`\${Ln(l)}e\${i}\`}return he(e,o)};function En(e,t){return Ln(he(Ln(e/t))*t)}function xl(e,t){return Ln(Et(
Ln(e/t))*t)}function ya(e,t){return Ln(_t(Ln(e/t))*t)}function he(e,t=0){if(wa(e))return e;let n=10**t,o=e*n*(1+Number.EPSILON);
return Fe(o)/n}var fn=new Map;function va(e){return((""+e).split(".")[1]||"").length}function Do(e,t,n,o){let l=[],i=o.map(
va);for(let a=t;a<n;a++){let c=He(a),p=he(ao(e,a),c);for(let m=0;m<o.length;m++){let h=e==10?+\`\${o[m]}e\${a}\`:o[m]*p,v=(a>=
0?0:c)+(a>=i[m]?0:i[m]),g=e==10?h:he(h,v);l.push(g),fn.set(g,v)}}return l}var No={},Bs=[],uo=[null,null],cn=Array.isArray,
wa=Number.isInteger,Mf=e=>e===void 0;function Bi(e){return typeof e=="string"}function Rl(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Pf(e){return e!=null&&typeof e=="object"}var Af=Object.getPrototypeOf(
Uint8Array),ba="__proto__";function co(e,t=Rl){let n;if(cn(e)){let o=e.find(l=>l!=null);if(cn(o)||t(o)){n=Array(e.length);
for(let l=0;l<e.length;l++)n[l]=co(e[l],t)}else n=e.slice()}else if(e instanceof Af)n=e.slice();else if(t(e)){n={};for(let o in e)
o!=ba&&(n[o]=co(e[o],t))}else n=e;return n}function Ce(e){let t=arguments;for(let n=1;n<t.length;n++){let o=t[n];for(let l in o)
l!=ba&&(Rl(e[l])?Ce(e[l],co(o[l])):e[l]=co(o[l]))}return e}var Lf=0,Cf=1,Of=2;function Nf(e,t,n){for(let o=0,l,i=-1;o<t.
length;o++){let a=t[o];if(a>i){for(l=a-1;l>=0&&e[l]==null;)e[l--]=null;for(l=a+1;l<n&&e[l]==null;)e[i=l++]=null}}}function Df(e,t){
if($f(e)){let a=e[0].slice();for(let c=1;c<e.length;c++)a.push(...e[c].slice(1));return Vf(a[0])||(a=Hf(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let p=e[a][0],m=p.length;for(let h=0;h<m;h++)n.add(p[h])}let o=[Array.from(n).sort((a,c)=>a-
c)],l=o[0].length,i=new Map;for(let a=0;a<l;a++)i.set(o[0][a],a);for(let a=0;a<e.length;a++){let c=e[a],p=c[0];for(let m=1;m<
c.length;m++){let h=c[m],v=Array(l).fill(void 0),g=t?t[a][m]:Cf,y=[];for(let k=0;k<h.length;k++){let M=h[k],P=i.get(p[k]);
M===null?g!=Lf&&(v[P]=M,g==Of&&y.push(P)):v[P]=M}Nf(v,y,l),o.push(v)}}return o}var Ff=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Hf(e){let t=e[0],n=t.length,o=Array(n);for(let i=0;i<o.length;i++)o[i]=i;o.sort(
(i,a)=>t[i]-t[a]);let l=[];for(let i=0;i<e.length;i++){let a=e[i],c=Array(n);for(let p=0;p<n;p++)c[p]=a[o[p]];l.push(c)}
return l}function $f(e){let t=e[0][0],n=t.length;for(let o=1;o<e.length;o++){let l=e[o][0];if(l.length!=n)return!1;if(l!=
t){for(let i=0;i<n;i++)if(l[i]!=t[i])return!1}}return!0}function Vf(e,t=100){let n=e.length;if(n<=1)return!0;let o=0,l=n-
1;for(;o<=l&&e[o]==null;)o++;for(;l>=o&&e[l]==null;)l--;if(l<=o)return!0;let i=nt(1,_t((l-o+1)/t));for(let a=e[o],c=o+i;c<=
l;c+=i){let p=e[c];if(p!=null){if(p<=a)return!1;a=p}}return!0}var Sa=["January","February","March","April","May","June",
"July","August","September","October","November","December"],ka=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function xa(e){return e.slice(0,3)}var If=ka.map(xa),Wf=Sa.map(xa),zf={MMMM:Sa,MMM:Wf,WWWW:ka,WWW:If};function Po(e){
return(e<10?"0":"")+e}function Uf(e){return(e<10?"00":e<100?"0":"")+e}var Bf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Po(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Po(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Po(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Po(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Po(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>Uf(e.getMilliseconds())};function Gs(e,t){t=t||zf;let n=[],o=/\\{([a-z]+)\\}|[^{]+/gi,l;for(;l=o.exec(
e);)n.push(l[0][0]=="{"?Bf[l[1]]:l[0]);return i=>{let a="";for(let c=0;c<n.length;c++)a+=typeof n[c]=="string"?n[c]:n[c](
i,t);return a}}var Gf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function qf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==Gf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var Ra=e=>e%1==0,bl=[1,2,2.5,5],jf=Do(10,-32,0,bl),Ta=Do(10,0,32,bl),Kf=Ta.filter(Ra),Mn=jf.concat(
Ta),qs=\`
\`,Ea="{YYYY}",Gi=qs+Ea,Ma="{M}/{D}",Co=qs+Ma,_l=Co+"/{YY}",Pa="{aa}",Yf="{h}:{mm}",ro=Yf+Pa,qi=qs+ro,ji=":{ss}",fe=null;
function Aa(e){let t=e*1e3,n=t*60,o=n*60,l=o*24,i=l*30,a=l*365,p=(e==1?Do(10,0,3,bl).filter(Ra):Do(10,-3,0,bl)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,l,l*2,l*3,l*4,l*5,l*6,l*7,l*8,l*9,l*10,l*15,i,i*2,i*
3,i*4,i*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),m=[[a,Ea,fe,fe,fe,fe,fe,fe,1],[l*28,"{MMM}",Gi,fe,fe,fe,fe,fe,1],[l,Ma,Gi,fe,
fe,fe,fe,fe,1],[o,"{h}"+Pa,_l,fe,Co,fe,fe,fe,1],[n,ro,_l,fe,Co,fe,fe,fe,1],[t,ji,_l+" "+ro,fe,Co+" "+ro,fe,qi,fe,1],[e,ji+
".{fff}",_l+" "+ro,fe,Co+" "+ro,fe,qi,fe,1]];function h(v){return(g,y,k,M,P,C)=>{let b=[],A=P>=a,x=P>=i&&P<a,Y=v(k),F=he(
Y*e,3),J=Rs(Y.getFullYear(),A?0:Y.getMonth(),x||A?1:Y.getDate()),B=he(J*e,3);if(x||A){let Z=x?P/i:0,U=A?P/a:0,E=F==B?F:he(
Rs(J.getFullYear()+U,J.getMonth()+Z,1)*e,3),G=new Date(Fe(E/e)),O=G.getFullYear(),j=G.getMonth();for(let z=0;E<=M;z++){let oe=Rs(
O+U*z,j+Z*z,1),W=oe-v(he(oe*e,3));E=he((+oe+W)*e,3),E<=M&&b.push(E)}}else{let Z=P>=l?l:P,U=_t(k)-_t(F),E=B+U+xl(F-B,Z);b.
push(E);let G=v(E),O=G.getHours()+G.getMinutes()/n+G.getSeconds()/o,j=P/o,z=g.axes[y]._space,oe=C/z;for(;E=he(E+P,e==1?0:
3),!(E>M);)if(j>1){let W=_t(he(O+j,6))%24,le=v(E).getHours()-W;le>1&&(le=-1),E-=le*o,O=(O+j)%24;let de=b[b.length-1];he(
(E-de)/P,3)*oe>=.7&&b.push(E)}else b.push(E)}return b}}return[p,m,h]}var[Jf,Qf,Zf]=Aa(1),[Xf,ed,td]=Aa(.001);Do(2,-53,53,
[1]);function Ki(e,t){return e.map(n=>n.map((o,l)=>l==0||l==8||o==null?o:t(l==1||n[8]==0?o:n[1]+o)))}function Yi(e,t){return(n,o,l,i,a)=>{
let c=t.find(k=>a>=k[0])||t[t.length-1],p,m,h,v,g,y;return o.map(k=>{let M=e(k),P=M.getFullYear(),C=M.getMonth(),b=M.getDate(),
A=M.getHours(),x=M.getMinutes(),Y=M.getSeconds(),F=P!=p&&c[2]||C!=m&&c[3]||b!=h&&c[4]||A!=v&&c[5]||x!=g&&c[6]||Y!=y&&c[7]||
c[1];return p=P,m=C,h=b,v=A,g=x,y=Y,F(M)})}}function nd(e,t){let n=Gs(t);return(o,l,i,a,c)=>l.map(p=>n(e(p)))}function Rs(e,t,n){
return new Date(e,t,n)}function Ji(e,t){return t(e)}var od="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Qi(e,t){return(n,o,l,i)=>i==
null?Vs:t(e(o))}function ld(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function sd(e,t){return e.series[t].fill(e,t)}var rd={show:!0,live:!0,isolate:!1,mount:Rf,markers:{show:!0,width:2,stroke:ld,
fill:sd,dash:"solid"},idx:null,idxs:null,values:[]};function id(e,t){let n=e.cursor.points,o=Tt(),l=n.size(e,t);ke(o,Ao,
l),ke(o,Lo,l);let i=l/-2;ke(o,"marginLeft",i),ke(o,"marginTop",i);let a=n.width(e,t,l);return a&&ke(o,"borderWidth",a),o}
function ad(e,t){let n=e.series[t].points;return n._fill||n._stroke}function ud(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function cd(e,t){return e.series[t].points.size}var Ts=[0,0];function fd(e,t,n){return Ts[0]=t,Ts[1]=n,Ts}function gl(e,t,n,o=!0){
return l=>{l.button==0&&(!o||l.target==t)&&n(l)}}function Es(e,t,n,o=!0){return l=>{(!o||l.target==t)&&n(l)}}var dd={show:!0,
x:!0,y:!0,lock:!1,move:fd,points:{one:!1,show:id,size:cd,width:0,stroke:ud,fill:ad},bind:{mousedown:gl,mouseup:gl,click:gl,
dblclick:gl,mousemove:Es,mouseleave:Es,mouseenter:Es},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,o,l)=>o-l,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},La={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},js=Ce({},La,
{filter:ga}),Ca=Ce({},js,{size:10}),Oa=Ce({},La,{show:!1}),Ks='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
Na="bold "+Ks,Da=1.5,Zi={show:!0,scale:"x",stroke:$s,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Na,
side:2,grid:js,ticks:Ca,border:Oa,font:Ks,lineGap:Da,rotate:0},pd="Value",md="Time",Xi={show:!0,scale:"x",auto:!1,sorted:1,
min:me,max:-me,idxs:[]};function hd(e,t,n,o,l){return t.map(i=>i==null?"":Us(i))}function _d(e,t,n,o,l,i,a){let c=[],p=fn.
get(l)||0;n=a?n:he(xl(n,l),p);for(let m=n;m<=o;m=he(m+l,p))c.push(Object.is(m,-0)?0:m);return c}function Os(e,t,n,o,l,i,a){
let c=[],p=e.scales[e.axes[t].scale].log,m=p==10?Qt:ma,h=_t(m(n));l=ao(p,h),p==10&&(l=Mn[Ft(l,Mn)]);let v=n,g=l*p;p==10&&
(g=Mn[Ft(g,Mn)]);do c.push(v),v=v+l,p==10&&!fn.has(v)&&(v=he(v,fn.get(l))),v>=g&&(l=v,g=l*p,p==10&&(g=Mn[Ft(g,Mn)]));while(v<=
o);return c}function gd(e,t,n,o,l,i,a){let p=e.scales[e.axes[t].scale].asinh,m=o>p?Os(e,t,nt(p,n),o,l):[p],h=o>=0&&n<=0?
[0]:[];return(n<-p?Os(e,t,nt(p,-o),-n,l):[p]).reverse().map(g=>-g).concat(h,m)}var Fa=/./,yd=/[12357]/,vd=/[125]/,ea=/1/,
Ns=(e,t,n,o)=>e.map((l,i)=>t==4&&l==0||i%o==0&&n.test(l.toExponential()[l<0?1:0])?l:null);function wd(e,t,n,o,l){let i=e.
axes[n],a=i.scale,c=e.scales[a],p=e.valToPos,m=i._space,h=p(10,a),v=p(9,a)-h>=m?Fa:p(7,a)-h>=m?yd:p(5,a)-h>=m?vd:ea;if(v==
ea){let g=He(p(1,a)-h);if(g<m)return Ns(t.slice().reverse(),c.distr,v,Et(m/g)).reverse()}return Ns(t,c.distr,v,1)}function bd(e,t,n,o,l){
let i=e.axes[n],a=i.scale,c=i._space,p=e.valToPos,m=He(p(1,a)-p(2,a));return m<c?Ns(t.slice().reverse(),3,Fa,Et(c/m)).reverse():
t}function Sd(e,t,n,o){return o==null?Vs:t==null?"":Us(t)}var ta={show:!0,scale:"y",stroke:$s,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:Na,side:3,grid:js,ticks:Ca,border:Oa,font:Ks,lineGap:Da,rotate:0};function kd(e,t){let n=3+
(e||1)*2;return he(n*t,3)}function xd(e,t){let{scale:n,idxs:o}=e.series[0],l=e._data[0],i=e.valToPos(l[o[0]],n,!0),a=e.valToPos(
l[o[1]],n,!0),c=He(a-i),p=e.series[t],m=c/(p.points.space*ue);return o[1]-o[0]<=m}var na={scale:null,auto:!0,sorted:0,min:me,
max:-me},Ha=(e,t,n,o,l)=>l,oa={show:!0,auto:!0,sorted:0,gaps:Ha,alpha:1,facets:[Ce({},na,{scale:"x"}),Ce({},na,{scale:"y"})]},
la={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Ha,alpha:1,points:{show:xd,filter:null},values:null,min:me,max:-me,
idxs:[],path:null,clip:null};function Rd(e,t,n,o,l){return n/10}var $a={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Td=Ce({},$a,{time:!1,ori:1}),sa={};function Va(e,t){let n=sa[e];return n||(n={key:e,plots:[],sub(o){
n.plots.push(o)},unsub(o){n.plots=n.plots.filter(l=>l!=o)},pub(o,l,i,a,c,p,m){for(let h=0;h<n.plots.length;h++)n.plots[h]!=
l&&n.plots[h].pub(o,l,i,a,c,p,m)}},e!=null&&(sa[e]=n)),n}var fo=1,Ds=2;function Cn(e,t,n){let o=e.mode,l=e.series[t],i=o==
2?e._data[t]:e._data,a=e.scales,c=e.bbox,p=i[0],m=o==2?i[1]:i[t],h=o==2?a[l.facets[0].scale]:a[e.series[0].scale],v=o==2?
a[l.facets[1].scale]:a[l.scale],g=c.left,y=c.top,k=c.width,M=c.height,P=e.valToPosH,C=e.valToPosV;return h.ori==0?n(l,p,
m,h,v,P,C,g,y,k,M,El,mo,Pl,Wa,Ua):n(l,p,m,h,v,C,P,y,g,M,k,Ml,ho,Qs,za,Ba)}function Ys(e,t){let n=0,o=0,l=re(e.bands,Bs);
for(let i=0;i<l.length;i++){let a=l[i];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?
1:o==3?2:0]}function Ed(e,t,n,o,l){let i=e.mode,a=e.series[t],c=i==2?a.facets[1].scale:a.scale,p=e.scales[c];return l==-1?
p.min:l==1?p.max:p.distr==3?p.dir==1?p.min:p.max:0}function Zt(e,t,n,o,l,i){return Cn(e,t,(a,c,p,m,h,v,g,y,k,M,P)=>{let C=a.
pxRound,b=m.dir*(m.ori==0?1:-1),A=m.ori==0?mo:ho,x,Y;b==1?(x=n,Y=o):(x=o,Y=n);let F=C(v(c[x],m,M,y)),J=C(g(p[x],h,P,k)),
B=C(v(c[Y],m,M,y)),Z=C(g(i==1?h.max:h.min,h,P,k)),U=new Path2D(l);return A(U,B,Z),A(U,F,Z),A(U,F,J),U})}function Tl(e,t,n,o,l,i){
let a=null;if(e.length>0){a=new Path2D;let c=t==0?Pl:Qs,p=n;for(let v=0;v<e.length;v++){let g=e[v];if(g[1]>g[0]){let y=g[0]-
p;y>0&&c(a,p,o,y,o+i),p=g[1]}}let m=n+l-p,h=10;m>0&&c(a,p,o-h/2,m,o+i+h)}return a}function Md(e,t,n){let o=e[e.length-1];
o&&o[0]==t?o[1]=n:e.push([t,n])}function Js(e,t,n,o,l,i,a){let c=[],p=e.length;for(let m=l==1?n:o;m>=n&&m<=o;m+=l)if(t[m]===
null){let v=m,g=m;if(l==1)for(;++m<=o&&t[m]===null;)g=m;else for(;--m>=n&&t[m]===null;)g=m;let y=i(e[v]),k=g==v?y:i(e[g]),
M=v-l;y=a<=0&&M>=0&&M<p?i(e[M]):y;let C=g+l;k=a>=0&&C>=0&&C<p?i(e[C]):k,k>=y&&c.push([y,k])}return c}function ra(e){return e==
0?_a:e==1?Fe:t=>En(t,e)}function Ia(e){let t=e==0?El:Ml,n=e==0?(l,i,a,c,p,m)=>{l.arcTo(i,a,c,p,m)}:(l,i,a,c,p,m)=>{l.arcTo(
a,i,p,c,m)},o=e==0?(l,i,a,c,p)=>{l.rect(i,a,c,p)}:(l,i,a,c,p)=>{l.rect(a,i,p,c)};return(l,i,a,c,p,m=0,h=0)=>{m==0&&h==0?
o(l,i,a,c,p):(m=Ht(m,c/2,p/2),h=Ht(h,c/2,p/2),t(l,i+m,a),n(l,i+c,a,i+c,a+p,m),n(l,i+c,a+p,i,a+p,h),n(l,i,a+p,i,a,h),n(l,
i,a,i+c,a,m),l.closePath())}}var El=(e,t,n)=>{e.moveTo(t,n)},Ml=(e,t,n)=>{e.moveTo(n,t)},mo=(e,t,n)=>{e.lineTo(t,n)},ho=(e,t,n)=>{
e.lineTo(n,t)},Pl=Ia(0),Qs=Ia(1),Wa=(e,t,n,o,l,i)=>{e.arc(t,n,o,l,i)},za=(e,t,n,o,l,i)=>{e.arc(n,t,o,l,i)},Ua=(e,t,n,o,l,i,a)=>{
e.bezierCurveTo(t,n,o,l,i,a)},Ba=(e,t,n,o,l,i,a)=>{e.bezierCurveTo(n,t,l,o,a,i)};function Ga(e){return(t,n,o,l,i)=>Cn(t,
n,(a,c,p,m,h,v,g,y,k,M,P)=>{let{pxRound:C,points:b}=a,A,x;m.ori==0?(A=El,x=Wa):(A=Ml,x=za);let Y=he(b.width*ue,3),F=(b.size-
b.width)/2*ue,J=he(F*2,3),B=new Path2D,Z=new Path2D,{left:U,top:E,width:G,height:O}=t.bbox;Pl(Z,U-J,E-J,G+J*2,O+J*2);let j=z=>{
if(p[z]!=null){let oe=C(v(c[z],m,M,y)),W=C(g(p[z],h,P,k));A(B,oe+F,W),x(B,oe,W,F,0,yl*2)}};if(i)i.forEach(j);else for(let z=o;z<=
l;z++)j(z);return{stroke:Y>0?B:null,fill:B,clip:Z,flags:fo|Ds}})}function qa(e){return(t,n,o,l,i,a)=>{o!=l&&(i!=o&&a!=o&&
e(t,n,o),i!=l&&a!=l&&e(t,n,l),e(t,n,a))}}var Pd=qa(mo),Ad=qa(ho);function ja(e){let t=re(e?.alignGaps,0);return(n,o,l,i)=>Cn(
n,o,(a,c,p,m,h,v,g,y,k,M,P)=>{[l,i]=Sl(p,l,i);let C=a.pxRound,b=O=>C(v(O,m,M,y)),A=O=>C(g(O,h,P,k)),x,Y;m.ori==0?(x=mo,Y=
Pd):(x=ho,Y=Ad);let F=m.dir*(m.ori==0?1:-1),J={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:fo},B=J.stroke,
Z=!1;if(i-l>=M*4){let O=V=>n.posToVal(V,m.key,!0),j=null,z=null,oe,W,ot,xe=b(c[F==1?l:i]),le=b(c[l]),de=b(c[i]),ee=O(F==
1?le+1:de-1);for(let V=F==1?l:i;V>=l&&V<=i;V+=F){let Oe=c[V],Re=(F==1?Oe<ee:Oe>ee)?xe:b(Oe),ce=p[V];Re==xe?ce!=null?(W=ce,
j==null?(x(B,Re,A(W)),oe=j=z=W):W<j?j=W:W>z&&(z=W)):ce===null&&(Z=!0):(j!=null&&Y(B,xe,A(j),A(z),A(oe),A(W)),ce!=null?(W=
ce,x(B,Re,A(W)),j=z=oe=W):(j=z=null,ce===null&&(Z=!0)),xe=Re,ee=O(xe+F))}j!=null&&j!=z&&ot!=xe&&Y(B,xe,A(j),A(z),A(oe),A(
W))}else for(let O=F==1?l:i;O>=l&&O<=i;O+=F){let j=p[O];j===null?Z=!0:j!=null&&x(B,b(c[O]),A(j))}let[E,G]=Ys(n,o);if(a.fill!=
null||E!=0){let O=J.fill=new Path2D(B),j=a.fillTo(n,o,a.min,a.max,E),z=A(j),oe=b(c[l]),W=b(c[i]);F==-1&&([W,oe]=[oe,W]),
x(O,W,z),x(O,oe,z)}if(!a.spanGaps){let O=[];Z&&O.push(...Js(c,p,l,i,F,b,t)),J.gaps=O=a.gaps(n,o,l,i,O),J.clip=Tl(O,m.ori,
y,k,M,P)}return G!=0&&(J.band=G==2?[Zt(n,o,l,i,B,-1),Zt(n,o,l,i,B,1)]:Zt(n,o,l,i,B,G)),J})}function Ld(e){let t=re(e.align,
1),n=re(e.ascDesc,!1),o=re(e.alignGaps,0),l=re(e.extend,!1);return(i,a,c,p)=>Cn(i,a,(m,h,v,g,y,k,M,P,C,b,A)=>{[c,p]=Sl(v,
c,p);let x=m.pxRound,{left:Y,width:F}=i.bbox,J=le=>x(k(le,g,b,P)),B=le=>x(M(le,y,A,C)),Z=g.ori==0?mo:ho,U={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:fo},E=U.stroke,G=g.dir*(g.ori==0?1:-1),O=B(v[G==1?c:p]),j=J(h[G==1?c:p]),z=j,
oe=j;l&&t==-1&&(oe=Y,Z(E,oe,O)),Z(E,j,O);for(let le=G==1?c:p;le>=c&&le<=p;le+=G){let de=v[le];if(de==null)continue;let ee=J(
h[le]),V=B(de);t==1?Z(E,ee,O):Z(E,z,V),Z(E,ee,V),O=V,z=ee}let W=z;l&&t==1&&(W=Y+F,Z(E,W,O));let[ot,xe]=Ys(i,a);if(m.fill!=
null||ot!=0){let le=U.fill=new Path2D(E),de=m.fillTo(i,a,m.min,m.max,ot),ee=B(de);Z(le,W,ee),Z(le,oe,ee)}if(!m.spanGaps){
let le=[];le.push(...Js(h,v,c,p,G,J,o));let de=m.width*ue/2,ee=n||t==1?de:-de,V=n||t==-1?-de:de;le.forEach(Oe=>{Oe[0]+=ee,
Oe[1]+=V}),U.gaps=le=m.gaps(i,a,c,p,le),U.clip=Tl(le,g.ori,P,C,b,A)}return xe!=0&&(U.band=xe==2?[Zt(i,a,c,p,E,-1),Zt(i,a,
c,p,E,1)]:Zt(i,a,c,p,E,xe)),U})}function ia(e,t,n,o,l,i,a=me){if(e.length>1){let c=null;for(let p=0,m=1/0;p<e.length;p++)
if(t[p]!==void 0){if(c!=null){let h=He(e[p]-e[c]);h<m&&(m=h,a=He(n(e[p],o,l,i)-n(e[c],o,l,i)))}c=p}}return a}function Cd(e){
e=e||No;let t=re(e.size,[.6,me,1]),n=e.align||0,o=e.gap||0,l=e.radius;l=l==null?[0,0]:typeof l=="number"?[l,0]:l;let i=ne(
l),a=1-t[0],c=re(t[1],me),p=re(t[2],1),m=re(e.disp,No),h=re(e.each,y=>{}),{fill:v,stroke:g}=m;return(y,k,M,P)=>Cn(y,k,(C,b,A,x,Y,F,J,B,Z,U,E)=>{
let G=C.pxRound,O=n,j=o*ue,z=c*ue,oe=p*ue,W,ot;x.ori==0?[W,ot]=i(y,k):[ot,W]=i(y,k);let xe=x.dir*(x.ori==0?1:-1),le=x.ori==
0?Pl:Qs,de=x.ori==0?h:(D,_e,Ne,Fn,mn,Vt,hn)=>{h(D,_e,Ne,mn,Fn,hn,Vt)},ee=re(y.bands,Bs).find(D=>D.series[0]==k),V=ee!=null?
ee.dir:0,Oe=C.fillTo(y,k,C.min,C.max,V),Qe=G(J(Oe,Y,E,Z)),Re,ce,Mt,it=U,Ee=G(C.width*ue),$t=!1,jt=null,yt=null,tn=null,On=null;
v!=null&&(Ee==0||g!=null)&&($t=!0,jt=v.values(y,k,M,P),yt=new Map,new Set(jt).forEach(D=>{D!=null&&yt.set(D,new Path2D)}),
Ee>0&&(tn=g.values(y,k,M,P),On=new Map,new Set(tn).forEach(D=>{D!=null&&On.set(D,new Path2D)})));let{x0:Nn,size:_o}=m;if(Nn!=
null&&_o!=null){O=1,b=Nn.values(y,k,M,P),Nn.unit==2&&(b=b.map(Ne=>y.posToVal(B+Ne*U,x.key,!0)));let D=_o.values(y,k,M,P);
_o.unit==2?ce=D[0]*U:ce=F(D[0],x,U,B)-F(0,x,U,B),it=ia(b,A,F,x,U,B,it),Mt=it-ce+j}else it=ia(b,A,F,x,U,B,it),Mt=it*a+j,ce=
it-Mt;Mt<1&&(Mt=0),Ee>=ce/2&&(Ee=0),Mt<5&&(G=_a);let Vo=Mt>0,dn=it-Mt-(Vo?Ee:0);ce=G(Cs(dn,oe,z)),Re=(O==0?ce/2:O==xe?0:
ce)-O*xe*((O==0?j/2:0)+(Vo?Ee/2:0));let Ze={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Dn=$t?null:new Path2D,
Kt=null;if(ee!=null)Kt=y.data[ee.series[1]];else{let{y0:D,y1:_e}=m;D!=null&&_e!=null&&(A=_e.values(y,k,M,P),Kt=D.values(
y,k,M,P))}let pn=W*ce,Q=ot*ce;for(let D=xe==1?M:P;D>=M&&D<=P;D+=xe){let _e=A[D];if(_e==null)continue;if(Kt!=null){let lt=Kt[D]??
0;if(_e-lt==0)continue;Qe=J(lt,Y,E,Z)}let Ne=x.distr!=2||m!=null?b[D]:D,Fn=F(Ne,x,U,B),mn=J(re(_e,Oe),Y,E,Z),Vt=G(Fn-Re),
hn=G(nt(mn,Qe)),at=G(Ht(mn,Qe)),vt=hn-at;if(_e!=null){let lt=_e<0?Q:pn,Pt=_e<0?pn:Q;$t?(Ee>0&&tn[D]!=null&&le(On.get(tn[D]),
Vt,at+_t(Ee/2),ce,nt(0,vt-Ee),lt,Pt),jt[D]!=null&&le(yt.get(jt[D]),Vt,at+_t(Ee/2),ce,nt(0,vt-Ee),lt,Pt)):le(Dn,Vt,at+_t(
Ee/2),ce,nt(0,vt-Ee),lt,Pt),de(y,k,D,Vt-Ee/2,at,ce+Ee,vt)}}return Ee>0?Ze.stroke=$t?On:Dn:$t||(Ze._fill=C.width==0?C._fill:
C._stroke??C._fill,Ze.width=0),Ze.fill=$t?yt:Dn,Ze})}function Od(e,t){let n=re(t?.alignGaps,0);return(o,l,i,a)=>Cn(o,l,(c,p,m,h,v,g,y,k,M,P,C)=>{
[i,a]=Sl(m,i,a);let b=c.pxRound,A=W=>b(g(W,h,P,k)),x=W=>b(y(W,v,C,M)),Y,F,J;h.ori==0?(Y=El,J=mo,F=Ua):(Y=Ml,J=ho,F=Ba);let B=h.
dir*(h.ori==0?1:-1),Z=A(p[B==1?i:a]),U=Z,E=[],G=[];for(let W=B==1?i:a;W>=i&&W<=a;W+=B)if(m[W]!=null){let xe=p[W],le=A(xe);
E.push(U=le),G.push(x(m[W]))}let O={stroke:e(E,G,Y,J,F,b),fill:null,clip:null,band:null,gaps:null,flags:fo},j=O.stroke,[
z,oe]=Ys(o,l);if(c.fill!=null||z!=0){let W=O.fill=new Path2D(j),ot=c.fillTo(o,l,c.min,c.max,z),xe=x(ot);J(W,U,xe),J(W,Z,
xe)}if(!c.spanGaps){let W=[];W.push(...Js(p,m,i,a,B,A,n)),O.gaps=W=c.gaps(o,l,i,a,W),O.clip=Tl(W,h.ori,k,M,P,C)}return oe!=
0&&(O.band=oe==2?[Zt(o,l,i,a,j,-1),Zt(o,l,i,a,j,1)]:Zt(o,l,i,a,j,oe)),O})}function Nd(e){return Od(Dd,e)}function Dd(e,t,n,o,l,i){
let a=e.length;if(a<2)return null;let c=new Path2D;if(n(c,e[0],t[0]),a==2)o(c,e[1],t[1]);else{let p=Array(a),m=Array(a-1),
h=Array(a-1),v=Array(a-1);for(let g=0;g<a-1;g++)h[g]=t[g+1]-t[g],v[g]=e[g+1]-e[g],m[g]=h[g]/v[g];p[0]=m[0];for(let g=1;g<
a-1;g++)m[g]===0||m[g-1]===0||m[g-1]>0!=m[g]>0?p[g]=0:(p[g]=3*(v[g-1]+v[g])/((2*v[g]+v[g-1])/m[g-1]+(v[g]+2*v[g-1])/m[g]),
isFinite(p[g])||(p[g]=0));p[a-1]=m[a-2];for(let g=0;g<a-1;g++)l(c,e[g]+v[g]/3,t[g]+p[g]*v[g]/3,e[g+1]-v[g]/3,t[g+1]-p[g+
1]*v[g]/3,e[g+1],t[g+1])}return c}var Fs=new Set;function aa(){for(let e of Fs)e.syncRect(!0)}po&&(An(hf,io,aa),An(_f,io,
aa,!0),An(vl,io,()=>{Ye.pxRatio=ue}));var Fd=ja(),Hd=Ga();function ua(e,t,n,o){return(o?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((i,a)=>Hs(i,a,t,n))}function $d(e,t){return e.map((n,o)=>o==0?{}:Ce({},t,n))}function Hs(e,t,n,o){
return Ce({},t==0?n:o,e)}function Ka(e,t,n){return t==null?uo:[t,n]}var Vd=Ka;function Id(e,t,n){return t==null?uo:wl(t,
n,zs,!0)}function Ya(e,t,n,o){return t==null?uo:kl(t,n,e.scales[o].log,!1)}var Wd=Ya;function Ja(e,t,n,o){return t==null?
uo:Ws(t,n,e.scales[o].log,!1)}var zd=Ja;function Ud(e,t,n,o,l){let i=nt(Wi(e),Wi(t)),a=t-e,c=Ft(l/o*a,n);do{let p=n[c],m=o*
p/a;if(m>=l&&i+(p<5?fn.get(p):0)<=17)return[p,m]}while(++c<n.length);return[0,0]}function ca(e){let t,n;return e=e.replace(
/(\\d+)px/,(o,l)=>(t=Fe((n=+l)*ue))+"px"),[e,t,n]}function Bd(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=he(t[2]*ue,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ye(e,t,n){let o={mode:re(e.mode,1)},l=o.mode;function i(r,u,f,d){
let _=u.valToPct(r);return d+f*(u.dir==-1?1-_:_)}function a(r,u,f,d){let _=u.valToPct(r);return d+f*(u.dir==-1?_:1-_)}function c(r,u,f,d){
return u.ori==0?i(r,u,f,d):a(r,u,f,d)}o.valToPosH=i,o.valToPosV=a;let p=!1;o.status=0;let m=o.root=Tt(Jc);if(e.id!=null&&
(m.id=e.id),ht(m,e.class),e.title){let r=Tt(Xc,m);r.textContent=e.title}let h=Dt("canvas"),v=o.ctx=h.getContext("2d"),g=Tt(
ef,m);An("click",g,r=>{r.target===k&&(ye!=jn||Te!=Kn)&&je.click(o,r)},!0);let y=o.under=Tt(tf,g);g.appendChild(h);let k=o.
over=Tt(nf,g);e=co(e);let M=+re(e.pxAlign,1),P=ra(M);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(o,e)||e)});let C=e.ms||
.001,b=o.series=l==1?ua(e.series||[],Xi,la,!1):$d(e.series||[null],oa),A=o.axes=ua(e.axes||[],Zi,ta,!0),x=o.scales={},Y=o.
bands=e.bands||[];Y.forEach(r=>{r.fill=ne(r.fill||null),r.dir=re(r.dir,-1)});let F=l==2?b[1].facets[0].scale:b[0].scale,
J={axes:Cu,series:Eu},B=(e.drawOrder||["axes","series"]).map(r=>J[r]);function Z(r){let u=r.distr==3?f=>Qt(f>0?f:r.clamp(
o,f,r.min,r.max,r.key)):r.distr==4?f=>xs(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let d=u(f),{_min:_,_max:w}=r,
S=w-_;return(d-_)/S}}function U(r){let u=x[r];if(u==null){let f=(e.scales||No)[r]||No;if(f.from!=null){U(f.from);let d=Ce(
{},x[f.from],f,{key:r});d.valToPct=Z(d),x[r]=d}else{u=x[r]=Ce({},r==F?$a:Td,f),u.key=r;let d=u.time,_=u.range,w=cn(_);if((r!=
F||l==2&&!d)&&(w&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?$i:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?$i:{mode:1,
hard:_[1],soft:_[1]}},w=!1),!w&&Rl(_))){let S=_;_=(R,T,L)=>T==null?uo:wl(T,L,S)}u.range=ne(_||(d?Vd:r==F?u.distr==3?Wd:u.
distr==4?zd:Ka:u.distr==3?Ya:u.distr==4?Ja:Id)),u.auto=ne(w?!1:u.auto),u.clamp=ne(u.clamp||Rd),u._min=u._max=null,u.valToPct=
Z(u)}}}U("x"),U("y"),l==1&&b.forEach(r=>{U(r.scale)}),A.forEach(r=>{U(r.scale)});for(let r in e.scales)U(r);let E=x[F],G=E.
distr,O,j;E.ori==0?(ht(m,Qc),O=i,j=a):(ht(m,Zc),O=a,j=i);let z={};for(let r in x){let u=x[r];(u.min!=null||u.max!=null)&&
(z[r]={min:u.min,max:u.max},u.min=u.max=null)}let oe=e.tzDate||(r=>new Date(Fe(r/C))),W=e.fmtDate||Gs,ot=C==1?Zf(oe):td(
oe),xe=Yi(oe,Ki(C==1?Qf:ed,W)),le=Qi(oe,Ji(od,W)),de=[],ee=o.legend=Ce({},rd,e.legend),V=o.cursor=Ce({},dd,{drag:{y:l==2}},
e.cursor),Oe=ee.show,Qe=V.show,Re=ee.markers;ee.idxs=de,Re.width=ne(Re.width),Re.dash=ne(Re.dash),Re.stroke=ne(Re.stroke),
Re.fill=ne(Re.fill);let ce,Mt,it,Ee=[],$t=[],jt,yt=!1,tn={};if(ee.live){let r=b[1]?b[1].values:null;yt=r!=null,jt=yt?r(o,
1,0):{_:0};for(let u in jt)tn[u]=Vs}if(Oe)if(ce=Dt("table",uf,m),it=Dt("tbody",null,ce),ee.mount(o,ce),yt){Mt=Dt("thead",
null,ce,it);let r=Dt("tr",null,Mt);Dt("th",null,r);for(var On in jt)Dt("th",Ri,r).textContent=On}else ht(ce,ff),ee.live&&
ht(ce,cf);let Nn={show:!0},_o={show:!1};function Vo(r,u){if(u==0&&(yt||!ee.live||l==2))return uo;let f=[],d=Dt("tr",df,it,
it.childNodes[u]);ht(d,r.class),r.show||ht(d,Pn);let _=Dt("th",null,d);if(Re.show){let R=Tt(pf,_);if(u>0){let T=Re.width(
o,u);T&&(R.style.border=T+"px "+Re.dash(o,u)+" "+Re.stroke(o,u)),R.style.background=Re.fill(o,u)}}let w=Tt(Ri,_);r.label instanceof
HTMLElement?w.appendChild(r.label):w.textContent=r.label,u>0&&(Re.show||(w.style.color=r.width>0?Re.stroke(o,u):Re.fill(
o,u)),Ze("click",_,R=>{if(V._lock)return;gn(R);let T=b.indexOf(r);if((R.ctrlKey||R.metaKey)!=ee.isolate){let L=b.some((N,H)=>H>
0&&H!=T&&N.show);b.forEach((N,H)=>{H>0&&Wt(H,L?H==T?Nn:_o:Nn,!0,Le.setSeries)})}else Wt(T,{show:!r.show},!0,Le.setSeries)},
!1),$n&&Ze(Pi,_,R=>{V._lock||(gn(R),Wt(b.indexOf(r),Jn,!0,Le.setSeries))},!1));for(var S in jt){let R=Dt("td",mf,d);R.textContent=
"--",f.push(R)}return[d,f]}let dn=new Map;function Ze(r,u,f,d=!0){let _=dn.get(u)||{},w=V.bind[r](o,u,f,d);w&&(An(r,u,_[r]=
w),dn.set(u,_))}function Dn(r,u,f){let d=dn.get(u)||{};for(let _ in d)(r==null||_==r)&&(Ls(_,u,d[_]),delete d[_]);r==null&&
dn.delete(u)}let Kt=0,pn=0,Q=0,D=0,_e=0,Ne=0,Fn=_e,mn=Ne,Vt=Q,hn=D,at=0,vt=0,lt=0,Pt=0;o.bbox={};let Ll=!1,Io=!1,Hn=!1,_n=!1,
Wo=!1,wt=!1;function Cl(r,u,f){(f||r!=o.width||u!=o.height)&&Xs(r,u),Un(!1),Hn=!0,Io=!0,Bn()}function Xs(r,u){o.width=Kt=
Q=r,o.height=pn=D=u,_e=Ne=0,wu(),bu();let f=o.bbox;at=f.left=En(_e*ue,.5),vt=f.top=En(Ne*ue,.5),lt=f.width=En(Q*ue,.5),Pt=
f.height=En(D*ue,.5)}let gu=3;function yu(){let r=!1,u=0;for(;!r;){u++;let f=Au(u),d=Lu(u);r=u==gu||f&&d,r||(Xs(o.width,
o.height),Io=!0)}}function vu({width:r,height:u}){Cl(r,u)}o.setSize=vu;function wu(){let r=!1,u=!1,f=!1,d=!1;A.forEach((_,w)=>{
if(_.show&&_._show){let{side:S,_size:R}=_,T=S%2,L=_.label!=null?_.labelSize:0,N=R+L;N>0&&(T?(Q-=N,S==3?(_e+=N,d=!0):f=!0):
(D-=N,S==0?(Ne+=N,r=!0):u=!0))}}),yn[0]=r,yn[1]=f,yn[2]=u,yn[3]=d,Q-=nn[1]+nn[3],_e+=nn[3],D-=nn[2]+nn[0],Ne+=nn[0]}function bu(){
let r=_e+Q,u=Ne+D,f=_e,d=Ne;function _(w,S){switch(w){case 1:return r+=S,r-S;case 2:return u+=S,u-S;case 3:return f-=S,f+
S;case 0:return d-=S,d+S}}A.forEach((w,S)=>{if(w.show&&w._show){let R=w.side;w._pos=_(R,w._size),w.label!=null&&(w._lpos=
_(R,w.labelSize))}})}if(V.dataIdx==null){let r=V.hover,u=r.skip=new Set(r.skip??[]);u.add(void 0);let f=r.prox=ne(r.prox),
d=r.bias??=0;V.dataIdx=(_,w,S,R)=>{if(w==0)return S;let T=S,L=f(_,w,S,R)??me,N=L>=0&&L<me,H=E.ori==0?Q:D,K=V.left,ie=t[0],
se=t[w];if(u.has(se[S])){T=null;let te=null,q=null,I;if(d==0||d==-1)for(I=S;te==null&&I-- >0;)u.has(se[I])||(te=I);if(d==
0||d==1)for(I=S;q==null&&I++<se.length;)u.has(se[I])||(q=I);if(te!=null||q!=null)if(N){let we=te==null?-1/0:O(ie[te],E,H,
0),Me=q==null?1/0:O(ie[q],E,H,0),Ue=K-we,pe=Me-K;Ue<=pe?Ue<=L&&(T=te):pe<=L&&(T=q)}else T=q==null?te:te==null?q:S-te<=q-
S?te:q}else N&&He(K-O(ie[S],E,H,0))>L&&(T=null);return T}}let gn=r=>{V.event=r};V.idxs=de,V._lock=!1;let Je=V.points;Je.
show=ne(Je.show),Je.size=ne(Je.size),Je.stroke=ne(Je.stroke),Je.width=ne(Je.width),Je.fill=ne(Je.fill);let It=o.focus=Ce(
{},e.focus||{alpha:.3},V.focus),$n=It.prox>=0,Vn=$n&&Je.one,bt=[],In=[],Wn=[];function er(r,u){let f=Je.show(o,u);if(f instanceof
HTMLElement)return ht(f,af),ht(f,r.class),qt(f,-10,-10,Q,D),k.insertBefore(f,bt[u]),f}function tr(r,u){if(l==1||u>0){let f=l==
1&&x[r.scale].time,d=r.value;r.value=f?Bi(d)?Qi(oe,Ji(d,W)):d||le:d||Sd,r.label=r.label||(f?md:pd)}if(Vn||u>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||Fd||Tf,r.fillTo=ne(r.fillTo||Ed),r.pxAlign=+re(r.pxAlign,M),r.pxRound=ra(r.pxAlign),
r.stroke=ne(r.stroke||null),r.fill=ne(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=kd(nt(1,r.width),1),d=r.
points=Ce({},{size:f,width:nt(1,f*.2),stroke:r.stroke,space:f*2,paths:Hd,_stroke:null,_fill:null},r.points);d.show=ne(d.
show),d.filter=ne(d.filter),d.fill=ne(d.fill),d.stroke=ne(d.stroke),d.paths=ne(d.paths),d.pxAlign=r.pxAlign}if(Oe){let f=Vo(
r,u);Ee.splice(u,0,f[0]),$t.splice(u,0,f[1]),ee.values.push(null)}if(Qe){de.splice(u,0,null);let f=null;Vn?u==0&&(f=er(r,
u)):u>0&&(f=er(r,u)),bt.splice(u,0,f),In.splice(u,0,0),Wn.splice(u,0,0)}ze("addSeries",u)}function Su(r,u){u=u??b.length,
r=l==1?Hs(r,u,Xi,la):Hs(r,u,{},oa),b.splice(u,0,r),tr(b[u],u)}o.addSeries=Su;function ku(r){if(b.splice(r,1),Oe){ee.values.
splice(r,1),$t.splice(r,1);let u=Ee.splice(r,1)[0];Dn(null,u.firstChild),u.remove()}Qe&&(de.splice(r,1),bt.splice(r,1)[0].
remove(),In.splice(r,1),Wn.splice(r,1)),ze("delSeries",r)}o.delSeries=ku;let yn=[!1,!1,!1,!1];function xu(r,u){if(r._show=
r.show,r.show){let f=r.side%2,d=x[r.scale];d==null&&(r.scale=f?b[1].scale:F,d=x[r.scale]);let _=d.time;r.size=ne(r.size),
r.space=ne(r.space),r.rotate=ne(r.rotate),cn(r.incrs)&&r.incrs.forEach(S=>{!fn.has(S)&&fn.set(S,va(S))}),r.incrs=ne(r.incrs||
(d.distr==2?Kf:_?C==1?Jf:Xf:Mn)),r.splits=ne(r.splits||(_&&d.distr==1?ot:d.distr==3?Os:d.distr==4?gd:_d)),r.stroke=ne(r.
stroke),r.grid.stroke=ne(r.grid.stroke),r.ticks.stroke=ne(r.ticks.stroke),r.border.stroke=ne(r.border.stroke);let w=r.values;
r.values=cn(w)&&!cn(w[0])?ne(w):_?cn(w)?Yi(oe,Ki(w,W)):Bi(w)?nd(oe,w):w||xe:w||hd,r.filter=ne(r.filter||(d.distr>=3&&d.log==
10?wd:d.distr==3&&d.log==2?bd:ga)),r.font=ca(r.font),r.labelFont=ca(r.labelFont),r._size=r.size(o,null,u,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(yn[u]=!0,r._el=Tt(of,g))}}function go(r,u,f,d){let[_,w,S,R]=f,T=u%
2,L=0;return T==0&&(R||w)&&(L=u==0&&!_||u==2&&!S?Fe(Zi.size/3):0),T==1&&(_||S)&&(L=u==1&&!w||u==3&&!R?Fe(ta.size/2):0),L}
let nr=o.padding=(e.padding||[go,go,go,go]).map(r=>ne(re(r,go))),nn=o._padding=nr.map((r,u)=>r(o,u,yn,0)),qe,$e=null,Ve=null,
zo=l==1?b[0].idxs:null,At=null,yo=!1;function or(r,u){if(t=r??[],o.data=o._data=t,l==2){qe=0;for(let f=1;f<b.length;f++)
qe+=t[f][0].length}else{t.length==0&&(o.data=o._data=t=[[]]),At=t[0],qe=At.length;let f=t;if(G==2){f=t.slice();let d=f[0]=
Array(qe);for(let _=0;_<qe;_++)d[_]=_}o._data=t=f}if(Un(!0),ze("setData"),G==2&&(Hn=!0),u!==!1){let f=E;f.auto(o,yo)?Ol():
ln(F,f.min,f.max),_n=_n||V.left>=0,wt=!0,Bn()}}o.setData=or;function Ol(){yo=!0;let r,u;l==1&&(qe>0?($e=zo[0]=0,Ve=zo[1]=
qe-1,r=t[0][$e],u=t[0][Ve],G==2?(r=$e,u=Ve):r==u&&(G==3?[r,u]=kl(r,r,E.log,!1):G==4?[r,u]=Ws(r,r,E.log,!1):E.time?u=r+Fe(
86400/C):[r,u]=wl(r,u,zs,!0))):($e=zo[0]=r=null,Ve=zo[1]=u=null)),ln(F,r,u)}let Uo,zn,Nl,Dl,Fl,Hl,$l,Vl,Il,st;function lr(r,u,f,d,_,w){
r??=Ei,f??=Bs,d??="butt",_??=Ei,w??="round",r!=Uo&&(v.strokeStyle=Uo=r),_!=zn&&(v.fillStyle=zn=_),u!=Nl&&(v.lineWidth=Nl=
u),w!=Fl&&(v.lineJoin=Fl=w),d!=Hl&&(v.lineCap=Hl=d),f!=Dl&&v.setLineDash(Dl=f)}function sr(r,u,f,d){u!=zn&&(v.fillStyle=
zn=u),r!=$l&&(v.font=$l=r),f!=Vl&&(v.textAlign=Vl=f),d!=Il&&(v.textBaseline=Il=d)}function Wl(r,u,f,d,_=0){if(d.length>0&&
r.auto(o,yo)&&(u==null||u.min==null)){let w=re($e,0),S=re(Ve,d.length-1),R=f.min==null?wf(d,w,S,_,r.distr==3):[f.min,f.max];
r.min=Ht(r.min,f.min=R[0]),r.max=nt(r.max,f.max=R[1])}}let rr={min:null,max:null};function Ru(){for(let d in x){let _=x[d];
z[d]==null&&(_.min==null||z[F]!=null&&_.auto(o,yo))&&(z[d]=rr)}for(let d in x){let _=x[d];z[d]==null&&_.from!=null&&z[_.
from]!=null&&(z[d]=rr)}z[F]!=null&&Un(!0);let r={};for(let d in z){let _=z[d];if(_!=null){let w=r[d]=co(x[d],Pf);if(_.min!=
null)Ce(w,_);else if(d!=F||l==2)if(qe==0&&w.from==null){let S=w.range(o,null,null,d);w.min=S[0],w.max=S[1]}else w.min=me,
w.max=-me}}if(qe>0){b.forEach((d,_)=>{if(l==1){let w=d.scale,S=z[w];if(S==null)return;let R=r[w];if(_==0){let T=R.range(
o,R.min,R.max,w);R.min=T[0],R.max=T[1],$e=Ft(R.min,t[0]),Ve=Ft(R.max,t[0]),Ve-$e>1&&(t[0][$e]<R.min&&$e++,t[0][Ve]>R.max&&
Ve--),d.min=At[$e],d.max=At[Ve]}else d.show&&d.auto&&Wl(R,S,d,t[_],d.sorted);d.idxs[0]=$e,d.idxs[1]=Ve}else if(_>0&&d.show&&
d.auto){let[w,S]=d.facets,R=w.scale,T=S.scale,[L,N]=t[_],H=r[R],K=r[T];H!=null&&Wl(H,z[R],w,L,w.sorted),K!=null&&Wl(K,z[T],
S,N,S.sorted),d.min=S.min,d.max=S.max}});for(let d in r){let _=r[d],w=z[d];if(_.from==null&&(w==null||w.min==null)){let S=_.
range(o,_.min==me?null:_.min,_.max==-me?null:_.max,d);_.min=S[0],_.max=S[1]}}}for(let d in r){let _=r[d];if(_.from!=null){
let w=r[_.from];if(w.min==null)_.min=_.max=null;else{let S=_.range(o,w.min,w.max,d);_.min=S[0],_.max=S[1]}}}let u={},f=!1;
for(let d in r){let _=r[d],w=x[d];if(w.min!=_.min||w.max!=_.max){w.min=_.min,w.max=_.max;let S=w.distr;w._min=S==3?Qt(w.
min):S==4?xs(w.min,w.asinh):S==100?w.fwd(w.min):w.min,w._max=S==3?Qt(w.max):S==4?xs(w.max,w.asinh):S==100?w.fwd(w.max):w.
max,u[d]=f=!0}}if(f){b.forEach((d,_)=>{l==2?_>0&&u.y&&(d._paths=null):u[d.scale]&&(d._paths=null)});for(let d in u)Hn=!0,
ze("setScale",d);Qe&&V.left>=0&&(_n=wt=!0)}for(let d in z)z[d]=null}function Tu(r){let u=Cs($e-1,0,qe-1),f=Cs(Ve+1,0,qe-
1);for(;r[u]==null&&u>0;)u--;for(;r[f]==null&&f<qe-1;)f++;return[u,f]}function Eu(){if(qe>0){let r=b.some(u=>u._focus)&&
st!=It.alpha;r&&(v.globalAlpha=st=It.alpha),b.forEach((u,f)=>{if(f>0&&u.show&&(ir(f,!1),ir(f,!0),u._paths==null)){let d=st;
st!=u.alpha&&(v.globalAlpha=st=u.alpha);let _=l==2?[0,t[f][0].length-1]:Tu(t[f]);u._paths=u.paths(o,f,_[0],_[1]),st!=d&&
(v.globalAlpha=st=d)}}),b.forEach((u,f)=>{if(f>0&&u.show){let d=st;st!=u.alpha&&(v.globalAlpha=st=u.alpha),u._paths!=null&&
ar(f,!1);{let _=u._paths!=null?u._paths.gaps:null,w=u.points.show(o,f,$e,Ve,_),S=u.points.filter(o,f,w,_);(w||S)&&(u.points.
_paths=u.points.paths(o,f,$e,Ve,S),ar(f,!0))}st!=d&&(v.globalAlpha=st=d),ze("drawSeries",f)}}),r&&(v.globalAlpha=st=1)}}
function ir(r,u){let f=u?b[r].points:b[r];f._stroke=f.stroke(o,r),f._fill=f.fill(o,r)}function ar(r,u){let f=u?b[r].points:
b[r],{stroke:d,fill:_,clip:w,flags:S,_stroke:R=f._stroke,_fill:T=f._fill,_width:L=f.width}=f._paths;L=he(L*ue,3);let N=null,
H=L%2/2;u&&T==null&&(T=L>0?"#fff":R);let K=f.pxAlign==1&&H>0;if(K&&v.translate(H,H),!u){let ie=at-L/2,se=vt-L/2,te=lt+L,
q=Pt+L;N=new Path2D,N.rect(ie,se,te,q)}u?zl(R,L,f.dash,f.cap,T,d,_,S,w):Mu(r,R,L,f.dash,f.cap,T,d,_,S,N,w),K&&v.translate(
-H,-H)}function Mu(r,u,f,d,_,w,S,R,T,L,N){let H=!1;T!=0&&Y.forEach((K,ie)=>{if(K.series[0]==r){let se=b[K.series[1]],te=t[K.
series[1]],q=(se._paths||No).band;cn(q)&&(q=K.dir==1?q[0]:q[1]);let I,we=null;se.show&&q&&Sf(te,$e,Ve)?(we=K.fill(o,ie)||
w,I=se._paths.clip):q=null,zl(u,f,d,_,we,S,R,T,L,N,I,q),H=!0}}),H||zl(u,f,d,_,w,S,R,T,L,N)}let ur=fo|Ds;function zl(r,u,f,d,_,w,S,R,T,L,N,H){
lr(r,u,f,d,_),(T||L||H)&&(v.save(),T&&v.clip(T),L&&v.clip(L)),H?(R&ur)==ur?(v.clip(H),N&&v.clip(N),Go(_,S),Bo(r,w,u)):R&
Ds?(Go(_,S),v.clip(H),Bo(r,w,u)):R&fo&&(v.save(),v.clip(H),N&&v.clip(N),Go(_,S),v.restore(),Bo(r,w,u)):(Go(_,S),Bo(r,w,u)),
(T||L||H)&&v.restore()}function Bo(r,u,f){f>0&&(u instanceof Map?u.forEach((d,_)=>{v.strokeStyle=Uo=_,v.stroke(d)}):u!=null&&
r&&v.stroke(u))}function Go(r,u){u instanceof Map?u.forEach((f,d)=>{v.fillStyle=zn=d,v.fill(f)}):u!=null&&r&&v.fill(u)}function Pu(r,u,f,d){
let _=A[r],w;if(d<=0)w=[0,0];else{let S=_._space=_.space(o,r,u,f,d),R=_._incrs=_.incrs(o,r,u,f,d,S);w=Ud(u,f,R,d,S)}return _.
_found=w}function Ul(r,u,f,d,_,w,S,R,T,L){let N=S%2/2;M==1&&v.translate(N,N),lr(R,S,T,L,R),v.beginPath();let H,K,ie,se,te=_+
(d==0||d==3?-w:w);f==0?(K=_,se=te):(H=_,ie=te);for(let q=0;q<r.length;q++)u[q]!=null&&(f==0?H=ie=r[q]:K=se=r[q],v.moveTo(
H,K),v.lineTo(ie,se));v.stroke(),M==1&&v.translate(-N,-N)}function Au(r){let u=!0;return A.forEach((f,d)=>{if(!f.show)return;
let _=x[f.scale];if(_.min==null){f._show&&(u=!1,f._show=!1,Un(!1));return}else f._show||(u=!1,f._show=!0,Un(!1));let w=f.
side,S=w%2,{min:R,max:T}=_,[L,N]=Pu(d,R,T,S==0?Q:D);if(N==0)return;let H=_.distr==2,K=f._splits=f.splits(o,d,R,T,L,N,H),
ie=_.distr==2?K.map(I=>At[I]):K,se=_.distr==2?At[K[1]]-At[K[0]]:L,te=f._values=f.values(o,f.filter(o,ie,d,N,se),d,N,se);
f._rotate=w==2?f.rotate(o,te,d,N):0;let q=f._size;f._size=Et(f.size(o,te,d,r)),q!=null&&f._size!=q&&(u=!1)}),u}function Lu(r){
let u=!0;return nr.forEach((f,d)=>{let _=f(o,d,yn,r);_!=nn[d]&&(u=!1),nn[d]=_}),u}function Cu(){for(let r=0;r<A.length;r++){
let u=A[r];if(!u.show||!u._show)continue;let f=u.side,d=f%2,_,w,S=u.stroke(o,r),R=f==0||f==3?-1:1,[T,L]=u._found;if(u.label!=
null){let et=u.labelGap*R,ft=Fe((u._lpos+et)*ue);sr(u.labelFont[0],S,"center",f==2?"top":Ti),v.save(),d==1?(_=w=0,v.translate(
ft,Fe(vt+Pt/2)),v.rotate((f==3?-yl:yl)/2)):(_=Fe(at+lt/2),w=ft);let bn=ha(u.label)?u.label(o,r,T,L):u.label;v.fillText(bn,
_,w),v.restore()}if(L==0)continue;let N=x[u.scale],H=d==0?lt:Pt,K=d==0?at:vt,ie=u._splits,se=N.distr==2?ie.map(et=>At[et]):
ie,te=N.distr==2?At[ie[1]]-At[ie[0]]:T,q=u.ticks,I=u.border,we=q.show?q.size:0,Me=Fe(we*ue),Ue=Fe((u.alignTo==2?u._size-
we-u.gap:u.gap)*ue),pe=u._rotate*-yl/180,Pe=P(u._pos*ue),ut=(Me+Ue)*R,Xe=Pe+ut;w=d==0?Xe:0,_=d==1?Xe:0;let St=u.font[0],
Lt=u.align==1?so:u.align==2?bs:pe>0?so:pe<0?bs:d==0?"center":f==3?bs:so,Ut=pe||d==1?"middle":f==2?"top":Ti;sr(St,S,Lt,Ut);
let ct=u.font[1]*u.lineGap,kt=ie.map(et=>P(c(et,N,H,K))),Ct=u._values;for(let et=0;et<Ct.length;et++){let ft=Ct[et];if(ft!=
null){d==0?_=kt[et]:w=kt[et],ft=""+ft;let bn=ft.indexOf(\`
\`)==-1?[ft]:ft.split(/\\n/gm);for(let tt=0;tt<bn.length;tt++){let Mr=bn[tt];pe?(v.save(),v.translate(_,w+tt*ct),v.rotate(
pe),v.fillText(Mr,0,0),v.restore()):v.fillText(Mr,_,w+tt*ct)}}}q.show&&Ul(kt,q.filter(o,se,r,L,te),d,f,Pe,Me,he(q.width*
ue,3),q.stroke(o,r),q.dash,q.cap);let Bt=u.grid;Bt.show&&Ul(kt,Bt.filter(o,se,r,L,te),d,d==0?2:1,d==0?vt:at,d==0?Pt:lt,he(
Bt.width*ue,3),Bt.stroke(o,r),Bt.dash,Bt.cap),I.show&&Ul([Pe],[1],d==0?1:0,d==0?1:2,d==1?vt:at,d==1?Pt:lt,he(I.width*ue,
3),I.stroke(o,r),I.dash,I.cap)}ze("drawAxes")}function Un(r){b.forEach((u,f)=>{f>0&&(u._paths=null,r&&(l==1?(u.min=null,
u.max=null):u.facets.forEach(d=>{d.min=null,d.max=null})))})}let qo=!1,Bl=!1,vo=[];function Ou(){Bl=!1;for(let r=0;r<vo.
length;r++)ze(...vo[r]);vo.length=0}function Bn(){qo||(Ff(cr),qo=!0)}function Nu(r,u=!1){qo=!0,Bl=u,r(o),cr(),u&&vo.length>
0&&queueMicrotask(Ou)}o.batch=Nu;function cr(){if(Ll&&(Ru(),Ll=!1),Hn&&(yu(),Hn=!1),Io){if(ke(y,so,_e),ke(y,"top",Ne),ke(
y,Ao,Q),ke(y,Lo,D),ke(k,so,_e),ke(k,"top",Ne),ke(k,Ao,Q),ke(k,Lo,D),ke(g,Ao,Kt),ke(g,Lo,pn),h.width=Fe(Kt*ue),h.height=Fe(
pn*ue),A.forEach(({_el:r,_show:u,_size:f,_pos:d,side:_})=>{if(r!=null)if(u){let w=_===3||_===0?f:0,S=_%2==1;ke(r,S?"left":
"top",d-w),ke(r,S?"width":"height",f),ke(r,S?"top":"left",S?Ne:_e),ke(r,S?"height":"width",S?D:Q),As(r,Pn)}else ht(r,Pn)}),
Uo=zn=Nl=Fl=Hl=$l=Vl=Il=Dl=null,st=1,So(!0),_e!=Fn||Ne!=mn||Q!=Vt||D!=hn){Un(!1);let r=Q/Vt,u=D/hn;if(Qe&&!_n&&V.left>=0){
V.left*=r,V.top*=u,Gn&&qt(Gn,Fe(V.left),0,Q,D),qn&&qt(qn,0,Fe(V.top),Q,D);for(let f=0;f<bt.length;f++){let d=bt[f];d!=null&&
(In[f]*=r,Wn[f]*=u,qt(d,Et(In[f]),Et(Wn[f]),Q,D))}}if(ve.show&&!Wo&&ve.left>=0&&ve.width>0){ve.left*=r,ve.width*=r,ve.top*=
u,ve.height*=u;for(let f in Jl)ke(Yn,f,ve[f])}Fn=_e,mn=Ne,Vt=Q,hn=D}ze("setSize"),Io=!1}Kt>0&&pn>0&&(v.clearRect(0,0,h.width,
h.height),ze("drawClear"),B.forEach(r=>r()),ze("draw")),ve.show&&Wo&&(jo(ve),Wo=!1),Qe&&_n&&(wn(null,!0,!1),_n=!1),ee.show&&
ee.live&&wt&&(Kl(),wt=!1),p||(p=!0,o.status=1,ze("ready")),yo=!1,qo=!1}o.redraw=(r,u)=>{Hn=u||!1,r!==!1?ln(F,E.min,E.max):
Bn()};function Gl(r,u){let f=x[r];if(f.from==null){if(qe==0){let d=f.range(o,u.min,u.max,r);u.min=d[0],u.max=d[1]}if(u.min>
u.max){let d=u.min;u.min=u.max,u.max=d}if(qe>1&&u.min!=null&&u.max!=null&&u.max-u.min<1e-16)return;r==F&&f.distr==2&&qe>
0&&(u.min=Ft(u.min,t[0]),u.max=Ft(u.max,t[0]),u.min==u.max&&u.max++),z[r]=u,Ll=!0,Bn()}}o.setScale=Gl;let ql,jl,Gn,qn,fr,
dr,jn,Kn,pr,mr,ye,Te,on=!1,je=V.drag,Ie=je.x,We=je.y;Qe&&(V.x&&(ql=Tt(sf,k)),V.y&&(jl=Tt(rf,k)),E.ori==0?(Gn=ql,qn=jl):(Gn=
jl,qn=ql),ye=V.left,Te=V.top);let ve=o.select=Ce({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Yn=ve.show?Tt(
lf,ve.over?k:y):null;function jo(r,u){if(ve.show){for(let f in r)ve[f]=r[f],f in Jl&&ke(Yn,f,r[f]);u!==!1&&ze("setSelect")}}
o.setSelect=jo;function Du(r){if(b[r].show)Oe&&As(Ee[r],Pn);else if(Oe&&ht(Ee[r],Pn),Qe){let f=Vn?bt[0]:bt[r];f!=null&&qt(
f,-10,-10,Q,D)}}function ln(r,u,f){Gl(r,{min:u,max:f})}function Wt(r,u,f,d){u.focus!=null&&Iu(r),u.show!=null&&b.forEach(
(_,w)=>{w>0&&(r==w||r==null)&&(_.show=u.show,Du(w),l==2?(ln(_.facets[0].scale,null,null),ln(_.facets[1].scale,null,null)):
ln(_.scale,null,null),Bn())}),f!==!1&&ze("setSeries",r,u),d&&ko("setSeries",o,r,u)}o.setSeries=Wt;function Fu(r,u){Ce(Y[r],
u)}function Hu(r,u){r.fill=ne(r.fill||null),r.dir=re(r.dir,-1),u=u??Y.length,Y.splice(u,0,r)}function $u(r){r==null?Y.length=
0:Y.splice(r,1)}o.addBand=Hu,o.setBand=Fu,o.delBand=$u;function Vu(r,u){b[r].alpha=u,Qe&&bt[r]!=null&&(bt[r].style.opacity=
u),Oe&&Ee[r]&&(Ee[r].style.opacity=u)}let Yt,sn,vn,Jn={focus:!0};function Iu(r){if(r!=vn){let u=r==null,f=It.alpha!=1;b.
forEach((d,_)=>{if(l==1||_>0){let w=u||_==0||_==r;d._focus=u?null:w,f&&Vu(_,w?1:It.alpha)}}),vn=r,f&&Bn()}}Oe&&$n&&Ze(Ai,
ce,r=>{V._lock||(gn(r),vn!=null&&Wt(null,Jn,!0,Le.setSeries))});function zt(r,u,f){let d=x[u];f&&(r=r/ue-(d.ori==1?Ne:_e));
let _=Q;d.ori==1&&(_=D,r=_-r),d.dir==-1&&(r=_-r);let w=d._min,S=d._max,R=r/_,T=w+(S-w)*R,L=d.distr;return L==3?ao(10,T):
L==4?xf(T,d.asinh):L==100?d.bwd(T):T}function Wu(r,u){let f=zt(r,F,u);return Ft(f,t[0],$e,Ve)}o.valToIdx=r=>Ft(r,t[0]),o.
posToIdx=Wu,o.posToVal=zt,o.valToPos=(r,u,f)=>x[u].ori==0?i(r,x[u],f?lt:Q,f?at:0):a(r,x[u],f?Pt:D,f?vt:0),o.setCursor=(r,u,f)=>{
ye=r.left,Te=r.top,wn(null,u,f)};function hr(r,u){ke(Yn,so,ve.left=r),ke(Yn,Ao,ve.width=u)}function _r(r,u){ke(Yn,"top",
ve.top=r),ke(Yn,Lo,ve.height=u)}let wo=E.ori==0?hr:_r,bo=E.ori==1?hr:_r;function zu(){if(Oe&&ee.live)for(let r=l==2?1:0;r<
b.length;r++){if(r==0&&yt)continue;let u=ee.values[r],f=0;for(let d in u)$t[r][f++].firstChild.nodeValue=u[d]}}function Kl(r,u){
if(r!=null&&(r.idxs?r.idxs.forEach((f,d)=>{de[d]=f}):Mf(r.idx)||de.fill(r.idx),ee.idx=de[0]),Oe&&ee.live){for(let f=0;f<
b.length;f++)(f>0||l==1&&!yt)&&Uu(f,de[f]);zu()}wt=!1,u!==!1&&ze("setLegend")}o.setLegend=Kl;function Uu(r,u){let f=b[r],
d=r==0&&G==2?At:t[r],_;yt?_=f.values(o,r,u)??tn:(_=f.value(o,u==null?null:d[u],r,u),_=_==null?tn:{_}),ee.values[r]=_}function wn(r,u,f){
pr=ye,mr=Te,[ye,Te]=V.move(o,ye,Te),V.left=ye,V.top=Te,Qe&&(Gn&&qt(Gn,Fe(ye),0,Q,D),qn&&qt(qn,0,Fe(Te),Q,D));let d,_=$e>
Ve;Yt=me,sn=null;let w=E.ori==0?Q:D,S=E.ori==1?Q:D;if(ye<0||qe==0||_){d=V.idx=null;for(let R=0;R<b.length;R++){let T=bt[R];
T!=null&&qt(T,-10,-10,Q,D)}$n&&Wt(null,Jn,!0,r==null&&Le.setSeries),ee.live&&(de.fill(d),wt=!0)}else{let R,T,L;l==1&&(R=
E.ori==0?ye:Te,T=zt(R,F),d=V.idx=Ft(T,t[0],$e,Ve),L=O(t[0][d],E,w,0));let N=-10,H=-10,K=0,ie=0,se=!0,te="",q="";for(let I=l==
2?1:0;I<b.length;I++){let we=b[I],Me=de[I],Ue=Me==null?null:l==1?t[I][Me]:t[I][1][Me],pe=V.dataIdx(o,I,d,T),Pe=pe==null?
null:l==1?t[I][pe]:t[I][1][pe];if(wt=wt||Pe!=Ue||pe!=Me,de[I]=pe,I>0&&we.show){let ut=pe==null?-10:pe==d?L:O(l==1?t[0][pe]:
t[I][0][pe],E,w,0),Xe=Pe==null?-10:j(Pe,l==1?x[we.scale]:x[we.facets[1].scale],S,0);if($n&&Pe!=null){let St=E.ori==1?ye:
Te,Lt=He(It.dist(o,I,pe,Xe,St));if(Lt<Yt){let Ut=It.bias;if(Ut!=0){let ct=zt(St,we.scale),kt=Pe>=0?1:-1,Ct=ct>=0?1:-1;Ct==
kt&&(Ct==1?Ut==1?Pe>=ct:Pe<=ct:Ut==1?Pe<=ct:Pe>=ct)&&(Yt=Lt,sn=I)}else Yt=Lt,sn=I}}if(wt||Vn){let St,Lt;E.ori==0?(St=ut,
Lt=Xe):(St=Xe,Lt=ut);let Ut,ct,kt,Ct,Bt,et,ft=!0,bn=Je.bbox;if(bn!=null){ft=!1;let tt=bn(o,I);kt=tt.left,Ct=tt.top,Ut=tt.
width,ct=tt.height}else kt=St,Ct=Lt,Ut=ct=Je.size(o,I);if(et=Je.fill(o,I),Bt=Je.stroke(o,I),Vn)I==sn&&Yt<=It.prox&&(N=kt,
H=Ct,K=Ut,ie=ct,se=ft,te=et,q=Bt);else{let tt=bt[I];tt!=null&&(In[I]=kt,Wn[I]=Ct,Hi(tt,Ut,ct,ft),Di(tt,et,Bt),qt(tt,Et(kt),
Et(Ct),Q,D))}}}}if(Vn){let I=It.prox,we=vn==null?Yt<=I:Yt>I||sn!=vn;if(wt||we){let Me=bt[0];Me!=null&&(In[0]=N,Wn[0]=H,Hi(
Me,K,ie,se),Di(Me,te,q),qt(Me,Et(N),Et(H),Q,D))}}}if(ve.show&&on)if(r!=null){let[R,T]=Le.scales,[L,N]=Le.match,[H,K]=r.cursor.
sync.scales,ie=r.cursor.drag;if(Ie=ie._x,We=ie._y,Ie||We){let{left:se,top:te,width:q,height:I}=r.select,we=r.scales[H].ori,
Me=r.posToVal,Ue,pe,Pe,ut,Xe,St=R!=null&&L(R,H),Lt=T!=null&&N(T,K);St&&Ie?(we==0?(Ue=se,pe=q):(Ue=te,pe=I),Pe=x[R],ut=O(
Me(Ue,H),Pe,w,0),Xe=O(Me(Ue+pe,H),Pe,w,0),wo(Ht(ut,Xe),He(Xe-ut))):wo(0,w),Lt&&We?(we==1?(Ue=se,pe=q):(Ue=te,pe=I),Pe=x[T],
ut=j(Me(Ue,K),Pe,S,0),Xe=j(Me(Ue+pe,K),Pe,S,0),bo(Ht(ut,Xe),He(Xe-ut))):bo(0,S)}else Ql()}else{let R=He(pr-fr),T=He(mr-dr);
if(E.ori==1){let K=R;R=T,T=K}Ie=je.x&&R>=je.dist,We=je.y&&T>=je.dist;let L=je.uni;L!=null?Ie&&We&&(Ie=R>=L,We=T>=L,!Ie&&
!We&&(T>R?We=!0:Ie=!0)):je.x&&je.y&&(Ie||We)&&(Ie=We=!0);let N,H;Ie&&(E.ori==0?(N=jn,H=ye):(N=Kn,H=Te),wo(Ht(N,H),He(H-N)),
We||bo(0,S)),We&&(E.ori==1?(N=jn,H=ye):(N=Kn,H=Te),bo(Ht(N,H),He(H-N)),Ie||wo(0,w)),!Ie&&!We&&(wo(0,0),bo(0,0))}if(je._x=
Ie,je._y=We,r==null){if(f){if(Er!=null){let[R,T]=Le.scales;Le.values[0]=R!=null?zt(E.ori==0?ye:Te,R):null,Le.values[1]=T!=
null?zt(E.ori==1?ye:Te,T):null}ko(Ss,o,ye,Te,Q,D,d)}if($n){let R=f&&Le.setSeries,T=It.prox;vn==null?Yt<=T&&Wt(sn,Jn,!0,R):
Yt>T?Wt(null,Jn,!0,R):sn!=vn&&Wt(sn,Jn,!0,R)}}wt&&(ee.idx=d,Kl()),u!==!1&&ze("setCursor")}let rn=null;Object.defineProperty(
o,"rect",{get(){return rn==null&&So(!1),rn}});function So(r=!1){r?rn=null:(rn=k.getBoundingClientRect(),ze("syncRect",rn))}
function gr(r,u,f,d,_,w,S){V._lock||on&&r!=null&&r.movementX==0&&r.movementY==0||(Yl(r,u,f,d,_,w,S,!1,r!=null),r!=null?wn(
null,!0,!0):wn(u,!0,!1))}function Yl(r,u,f,d,_,w,S,R,T){if(rn==null&&So(!1),gn(r),r!=null)f=r.clientX-rn.left,d=r.clientY-
rn.top;else{if(f<0||d<0){ye=-10,Te=-10;return}let[L,N]=Le.scales,H=u.cursor.sync,[K,ie]=H.values,[se,te]=H.scales,[q,I]=Le.
match,we=u.axes[0].side%2==1,Me=E.ori==0?Q:D,Ue=E.ori==1?Q:D,pe=we?w:_,Pe=we?_:w,ut=we?d:f,Xe=we?f:d;if(se!=null?f=q(L,se)?
c(K,x[L],Me,0):-10:f=Me*(ut/pe),te!=null?d=I(N,te)?c(ie,x[N],Ue,0):-10:d=Ue*(Xe/Pe),E.ori==1){let St=f;f=d,d=St}}T&&(u==
null||u.cursor.event.type==Ss)&&((f<=1||f>=Q-1)&&(f=En(f,Q)),(d<=1||d>=D-1)&&(d=En(d,D))),R?(fr=f,dr=d,[jn,Kn]=V.move(o,
f,d)):(ye=f,Te=d)}let Jl={width:0,height:0,left:0,top:0};function Ql(){jo(Jl,!1)}let yr,vr,wr,br;function Sr(r,u,f,d,_,w,S){
on=!0,Ie=We=je._x=je._y=!1,Yl(r,u,f,d,_,w,S,!0,!1),r!=null&&(Ze(ks,Ms,kr,!1),ko(Mi,o,jn,Kn,Q,D,null));let{left:R,top:T,width:L,
height:N}=ve;yr=R,vr=T,wr=L,br=N}function kr(r,u,f,d,_,w,S){on=je._x=je._y=!1,Yl(r,u,f,d,_,w,S,!1,!0);let{left:R,top:T,width:L,
height:N}=ve,H=L>0||N>0,K=yr!=R||vr!=T||wr!=L||br!=N;if(H&&K&&jo(ve),je.setScale&&H&&K){let ie=R,se=L,te=T,q=N;if(E.ori==
1&&(ie=T,se=N,te=R,q=L),Ie&&ln(F,zt(ie,F),zt(ie+se,F)),We)for(let I in x){let we=x[I];I!=F&&we.from==null&&we.min!=me&&ln(
I,zt(te+q,I),zt(te,I))}Ql()}else V.lock&&(V._lock=!V._lock,wn(u,!0,r!=null));r!=null&&(Dn(ks,Ms),ko(ks,o,ye,Te,Q,D,null))}
function Bu(r,u,f,d,_,w,S){if(V._lock)return;gn(r);let R=on;if(on){let T=!0,L=!0,N=10,H,K;E.ori==0?(H=Ie,K=We):(H=We,K=Ie),
H&&K&&(T=ye<=N||ye>=Q-N,L=Te<=N||Te>=D-N),H&&T&&(ye=ye<jn?0:Q),K&&L&&(Te=Te<Kn?0:D),wn(null,!0,!0),on=!1}ye=-10,Te=-10,de.
fill(null),wn(null,!0,!0),R&&(on=R)}function xr(r,u,f,d,_,w,S){V._lock||(gn(r),Ol(),Ql(),r!=null&&ko(Li,o,ye,Te,Q,D,null))}
function Rr(){A.forEach(Bd),Cl(o.width,o.height,!0)}An(vl,io,Rr);let Qn={};Qn.mousedown=Sr,Qn.mousemove=gr,Qn.mouseup=kr,
Qn.dblclick=xr,Qn.setSeries=(r,u,f,d)=>{let _=Le.match[2];f=_(o,u,f),f!=-1&&Wt(f,d,!0,!1)},Qe&&(Ze(Mi,k,Sr),Ze(Ss,k,gr),
Ze(Pi,k,r=>{gn(r),So(!1)}),Ze(Ai,k,Bu),Ze(Li,k,xr),Fs.add(o),o.syncRect=So);let Ko=o.hooks=e.hooks||{};function ze(r,u,f){
Bl?vo.push([r,u,f]):r in Ko&&Ko[r].forEach(d=>{d.call(null,o,u,f)})}(e.plugins||[]).forEach(r=>{for(let u in r.hooks)Ko[u]=
(Ko[u]||[]).concat(r.hooks[u])});let Tr=(r,u,f)=>f,Le=Ce({key:null,setSeries:!1,filters:{pub:zi,sub:zi},scales:[F,b[1]?b[1].
scale:null],match:[Ui,Ui,Tr],values:[null,null]},V.sync);Le.match.length==2&&Le.match.push(Tr),V.sync=Le;let Er=Le.key,Zl=Va(
Er);function ko(r,u,f,d,_,w,S){Le.filters.pub(r,u,f,d,_,w,S)&&Zl.pub(r,u,f,d,_,w,S)}Zl.sub(o);function Gu(r,u,f,d,_,w,S){
Le.filters.sub(r,u,f,d,_,w,S)&&Qn[r](null,u,f,d,_,w,S)}o.pub=Gu;function qu(){Zl.unsub(o),Fs.delete(o),dn.clear(),Ls(vl,
io,Rr),m.remove(),ce?.remove(),ze("destroy")}o.destroy=qu;function Xl(){ze("init",e,t),or(t||e.data,!1),z[F]?Gl(F,z[F]):
Ol(),Wo=ve.show&&(ve.width>0||ve.height>0),_n=wt=!0,Cl(e.width,e.height)}return b.forEach(tr),A.forEach(xu),n?n instanceof
HTMLElement?(n.appendChild(m),Xl()):n(o,Xl):Xl(),o}Ye.assign=Ce;Ye.fmtNum=Us;Ye.rangeNum=wl;Ye.rangeLog=kl;Ye.rangeAsinh=
Ws;Ye.orient=Cn;Ye.pxRatio=ue;Ye.join=Df;Ye.fmtDate=Gs,Ye.tzDate=qf;Ye.sync=Va;{Ye.addGap=Md,Ye.clipGaps=Tl;let e=Ye.paths=
{points:Ga};e.linear=ja,e.stepped=Ld,e.bars=Cd,e.spline=Nd}var Fo={NodeJoined:{symbol:"+",color:"--ok"},NodeLeft:{symbol:"−",color:"--warning"},NodeDied:{symbol:"×",color:"--cr\\
itical"}},Gd=5e3,qd=6,jd=[],Qa=()=>ge("happened",{kinds:Object.keys(Fo).join()},Gd).data?.events??jd,Ho=e=>getComputedStyle(
document.documentElement).getPropertyValue(e),Za=(e,t)=>{let{bbox:{height:n,left:o,top:l,width:i},ctx:a}=e;a.save(),a.setLineDash(
[3*devicePixelRatio]),Object.assign(a,{lineWidth:devicePixelRatio,textAlign:"center",textBaseline:"bottom"});for(let{atMs:c,
kind:p}of t){let m=Math.min(e.valToPos(c/1e3,"x",!0),o+i);m<o||(a.strokeStyle=a.fillStyle=Ho(Fo[p].color),a.stroke(new Path2D(
\`M\${m} \${l}v\${n}\`)),a.fillText(Fo[p].symbol,m,l))}a.restore()},Xa=({fromMs:e,marks:t})=>s("p",{class:"hint marks",children:t.
filter(({atMs:n})=>n>=e).slice(0,qd).toReversed().map(({atMs:n,kind:o,text:l})=>s("span",{children:[s("b",{style:{color:\`\\
var(\${Fo[o].color})\`},children:Fo[o].symbol})," ",xt(n)," ",l]},\`\${n} \${l}\`))});var tu=130,Kd=62,Yd=1,Jd="12px system-ui, sans-serif",Qd=Array.from({length:50},(e,t)=>2**t),eu=e=>({font:Jd,stroke:()=>Ho(
"--faint"),grid:{stroke:()=>Ho("--grid"),width:1},ticks:{show:!1},values:(t,n)=>n.map(o=>e(o,n[1]-n[0]))}),Zd=(e,t,n,o,l)=>({
width:n,height:tu,padding:[null,30,null,null],legend:{show:!1},cursor:{sync:{key:"time"},drag:{x:!1,y:!1},y:!1},scales:{
y:{range:(i,a,c)=>[0,Math.max(c??0,Yd)*1.1]}},axes:[{...eu((i,a)=>(a<60?xt:ti)(i*1e3)),space:62,size:26},{...eu(t),space:35,
size:Kd,...t===Zn?{incrs:Qd}:{}}],series:[{},...e.map(({color:i,label:a})=>({label:a,stroke:()=>Ho(i),width:1.5,points:{
show:!1}}))],hooks:{draw:[i=>Za(i,l.current)],setCursor:[({cursor:i})=>o(i.idx??null)]}}),Xd=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:tu}));n.observe(t);let o=matchMedia("(prefers-color-scheme: dark)"),l=()=>e.redraw();
return o.addEventListener("change",l),()=>{n.disconnect(),o.removeEventListener("change",l),e.destroy()}},ep=e=>e.findLast(
t=>t!==null)??null,Xt=({everyMs:e,format:t,fromMs:n,lines:o,marks:l,title:i})=>{let a=Ot(l);a.current=l;let c=Ot(null),p=Ot(
null),[m,h]=Be(null),v=Qr(),g=Rn(()=>[o[0].values.map((k,M)=>(n+M*e)/1e3),...o.map(({values:k})=>[...k])],[n,e,...o.map(
({values:y})=>y)]);return pt(()=>{let y=Zd(o,t,c.current.clientWidth,h,a);return p.current=new Ye(y,g,c.current),Xd(p.current,
c.current)},[]),pt(()=>p.current?.setData(g),[g,l]),s("figure",{class:"chart","aria-labelledby":v,children:[s("figcaptio\\
n",{id:v,children:[s("strong",{children:i}),o.map(({color:y,label:k,values:M})=>s("span",{class:\`legend \${y.slice(2)}\`,children:[
k," ",s("b",{children:t(m===null?ep(M):M[m])})]},k)),m===null?null:s("time",{children:xt(n+m*e)})]}),s("div",{ref:c,"ari\\
a-hidden":"true"})]})},$o={width:100,height:20},nu=({values:e})=>{let t=e.slice(ml([e])),n=Math.max(.001,...t.map(l=>l??
0)),o=t.flatMap((l,i)=>l===null?[]:[\`\${(i/Math.max(1,t.length-1)*$o.width).toFixed(1)},\${($o.height-1-l/n*($o.height-2)).
toFixed(1)}\`]);return s("svg",{class:"spark",viewBox:\`0 0 \${$o.width} \${$o.height}\`,preserveAspectRatio:"none","aria-hid\\
den":"true",children:s("polyline",{points:o.join(" ")})})};var tp=({overview:{everyMs:e,fromMs:t},series:n})=>{let o=ml(Object.values(n));return{times:{everyMs:e,fromMs:t+o*e},series:no(
n,l=>l.slice(o))}},Al=e=>{let{series:t,times:n}=Rn(()=>tp(e),[e.series]),o={...n,marks:Qa()};return s("div",{class:"char\\
ts",children:[s(Xt,{...o,title:"Calls per second",format:Ae,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"\\
failed",values:t.errors,color:"--line-2"}]}),s(Xt,{...o,title:"Host latency",format:Ge,lines:[{label:"p50",values:t.p50,
color:"--line-1"},{label:"p99",values:t.p99,color:"--line-2"}]}),s(Xt,{...o,title:"Event loop",format:Ge,lines:[{label:"\\
blocked for",values:t.lag,color:"--line-1"}]}),s(Xt,{...o,title:"Processes",format:Ae,lines:[{label:"running",values:t.processes,
color:"--line-1"}]}),s(Xt,{...o,title:"Moves per second",format:Ae,lines:[{label:"processes",values:t.moves,color:"--lin\\
e-1"}]}),s(Xt,{...o,title:"Memory",format:Zn,lines:[{label:"used",values:t.memory,color:"--line-1"}]}),t.roomConnections.
every(l=>l===null)?null:s($,{children:[s(Xt,{...o,title:"Room connections",format:Ae,lines:[{label:"open",values:t.roomConnections,
color:"--line-1"}]}),s(Xt,{...o,title:"Room events per second",format:Ae,lines:[{label:"stored",values:t.roomEvents,color:"\\
--line-1"}]})]}),s(Xa,{...o}),s("p",{class:"hint",children:"Latency is measured on the node that hosts the process: mail\\
box, handler and commit, without the network to the caller."})]})};var np=3e3,op=async e=>{let t=(await(await Jt("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:o,stays:l}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(o===0)return;let i=l.map(({detail:a,
name:c})=>\`\${c}: \${a}\`).join("; ");throw new Error(\`\${be(o,"process","processes")} could not be moved. \${i}\`)},lp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?s("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):s("ul",{class:"list",children:[e.map(({name:o,sworm:l,waiting:i})=>s("li",{children:[s(Nt,{name:o,
sworm:l})," ",s("span",{children:[be(i,"message")," waiting"]})]},\`\${l}/\${o}\`)),n.map(({calls:o,mostly:l,ms:i,name:a="",
sworm:c})=>s("li",{children:[s(Nt,{name:a,sworm:c})," ",s("span",{children:[Ge(i)," per call, mostly ",Mo[l],"; ",be(o,"\\
call")]})]},\`\${c}/\${a}/slow\`))]})},ou=({id:e,minutes:t,overview:n})=>{let o=ge("nodes",{},np),l=oo(n).find(({node:v})=>v.
node===e);if(l===void 0)return s("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:i,node:a,
status:c}=l,p=a.status!=="alive",m=o.data?.find(({node:v})=>v===e),h=m===void 0||"error"in m?void 0:m.webConnections;return s(
$,{children:[s("section",{"aria-labelledby":"node",children:[s("header",{children:[s("h2",{id:"node",children:e}),s(un,{
level:i,children:c}),s("span",{children:be(a.names,"process","processes")}),h===void 0?null:s("span",{children:be(h,"web\\
 connection")}),s(lo,{minutes:t})]}),a.isSilent&&!p?s("p",{class:"hint",children:"It does not respond"}):null,s(Al,{overview:n,
series:a.series})]}),s("section",{"aria-labelledby":"slow-messages",children:[s("h2",{id:"slow-messages",children:"Messa\\
ges on this node"}),s(ws,{minutes:t,node:e})]}),s("section",{"aria-labelledby":"slow-processes",children:[s("h2",{id:"sl\\
ow-processes",children:"Busiest processes"}),s(De,{live:o,children:v=>{let g=v.find(({node:y})=>y===e);return g===void 0||
"error"in g?s("p",{class:"empty",children:g?.error??"The node sends no data"}):s(lp,{...g})}})]}),s("section",{"aria-lab\\
elledby":"maintenance",children:[s("h2",{id:"maintenance",children:"Maintenance"}),s("div",{class:"actions",children:[s(
Gt,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e} no new processes? T\\
hose that it has stay.\`,act:async()=>{await Jt(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:p}),s(Gt,{label:"\\
Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>op(e),disabled:p})]})]})]})};var sp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,render:({node:e})=>s(rt,{...e})},{id:"status",label:"\\
Status",isText:!0,value:({status:e})=>e,render:({level:e,status:t})=>s(un,{level:e,children:t})},{id:"calls",label:"Call\\
s/s",value:({recent:e})=>e.calls,render:({node:e,recent:t})=>s($,{children:[s(nu,{values:e.series.calls})," ",Ae(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,render:({recent:e})=>Ae(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,render:({recent:e})=>Ge(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,
render:({recent:e})=>Ge(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,render:({node:e})=>Ae(
e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,render:({recent:e})=>Zn(e.memory)}],rp=15e3,
ip=()=>{let{data:e=[]}=ge("sworms",{},rp),t=e.reduce((n,{asleep:o=0})=>n+o,0);return t===0?null:s("p",{class:"hint",children:[
be(t,"process is","processes are")," asleep, and not counted below."," ",s("a",{href:X(["processes"]),children:"List the\\
 processes"})]})},lu=({minutes:e,overview:t})=>s($,{children:[s("section",{"aria-labelledby":"cluster",children:[s("head\\
er",{children:[s("h2",{id:"cluster",children:"Cluster"}),s(lo,{minutes:e})]}),s(ip,{}),s(Al,{overview:t,series:t.cluster})]}),
s("section",{"aria-labelledby":"nodes",children:[s("header",{children:[s("h2",{id:"nodes",children:"Nodes"}),s("p",{class:"\\
hint",children:"Typical values of the last minute"})]}),s(to,{caption:"Nodes, with typical values of the last minute",columns:sp,
rows:oo(t),keyOf:({node:n})=>n.node,empty:"No nodes"})]})]});var ap=1e4,su=({unreadable:e,value:t})=>s($,{children:[e===void 0?null:s("p",{class:"error",children:["Unreadable: ",e]}),
t===void 0?null:s(dl,{text:fl(t)})]}),up=({collection:e,collections:t,entries:n,hasMore:o})=>{let{path:l,query:i}=Se(),a=JSON.
stringify(n.at(-1)?.key);return s($,{children:[s("h3",{children:"Collections"}),s("nav",{class:"choices","aria-label":"C\\
ollections",children:t.map(c=>s("a",{href:X(l,{collection:c}),"aria-current":c===e?"true":void 0,children:c},c))}),n.length===
0?s("p",{class:"empty",children:"No entries"}):null,s("dl",{class:"facts entries",children:n.map(({key:c,...p})=>s("div",
{children:[s("dt",{children:c}),s("dd",{children:s(su,{...p})})]},JSON.stringify(c)))}),s("p",{class:"pages",children:[s(
"span",{children:i.after===void 0?null:s("a",{href:X(l,{collection:e}),children:"First page"})}),o?s("a",{href:X(l,{collection:e,
after:a}),children:"Next page"}):null]})]})},ru=({hasViews:e,name:t,sworm:n})=>{let{after:o,collection:l}=Se().query,a=ge(
"contents",{sworm:n,name:t,collection:l,after:o},ap);return e&&a.data!==void 0&&"whyNot"in a.data?null:s($,{children:[s(
"h3",{children:"Stored state"}),s(De,{live:a,children:c=>"whyNot"in c?s("p",{class:"hint sentence",children:c.whyNot}):s(
$,{children:[s(su,{value:c.state,unreadable:c.unreadable}),c.collection===void 0?null:s(up,{...c})]})})]})};var cp=({ageMs:e,message:t,name:n,sworm:o,why:l})=>s("li",{children:[s("strong",{children:t})," to ",s(Nt,{sworm:o,name:n}),
" ",s("span",{class:"hint",children:["in ",o,", for ",Ge(e)]}),s("div",{children:l})]}),iu=({count:e})=>e===0?null:s("li",
{class:"hint",children:["and ",e," more"]}),au=({firstSenders:e,oldest:t,pending:n,senders:o})=>s("div",{class:"columns \\
sends",children:[n===0?null:s("div",{children:[s("h3",{children:be(n,"pending send")}),s("ol",{class:"list",children:[t.
map((l,i)=>s(cp,{...l},i)),s(iu,{count:n-t.length})]})]}),o===0?null:s("div",{children:[s("h3",{children:[be(o,"sender"),
" on record"]}),s("ol",{class:"list",children:[e.map(({name:l,sworm:i},a)=>s("li",{children:[s(Nt,{sworm:i,name:l})," ",
s("span",{class:"hint",children:["in ",i]})]},a)),s(iu,{count:o-e.length})]})]})]});var fp=2e3,dp={down:"critical",waiting:"warning",moving:"warning"},en=({children:e,label:t})=>s("div",{children:[s("dt",
{children:t}),s("dd",{children:e})]}),pp=(e,t=[])=>{let n=new Map;for(let{message:l}of t)n.set(l,(n.get(l)??0)+1);let o=[
...n].map(([l,i])=>i===1?l:\`\${i} × \${l}\`);return t.length<e&&o.push("…"),e===0?"empty":\`\${be(e,"message")}: \${o.join(
", ")}\`},mp=({report:e})=>{let{aliases:t=[],aliveSince:n,groups:o=[],holder:l,keptBy:i,mailbox:a,metadata:c,timers:p=[],
type:m,waiting:h}=e;return s("dl",{class:"facts",children:[m===void 0?null:s(en,{label:"Type",children:m}),h===void 0?null:
s(en,{label:"Mailbox",children:pp(h,a)}),n===void 0?null:s(en,{label:"State kept since",children:s(mt,{ms:n})}),i.length===
0?null:s(en,{label:"Copies of its state",children:i.join(", ")}),t.length===0?null:s(en,{label:"Other names",children:t.
join(", ")}),o.length===0?null:s(en,{label:"Groups",children:o.join(", ")}),p.length===0?null:s(en,{label:"Timers",children:p.
map(({atMs:v,everyMs:g,id:y,message:k})=>s("div",{children:[k," ",g===void 0?s($,{children:["at ",s(mt,{ms:v})]}):\`every\\
 \${Ge(g)}\`]},y))}),c==null?null:s(en,{label:"Metadata",children:s("pre",{children:JSON.stringify(c,null,2)})}),l===void 0?
null:s(en,{label:"Epoch",children:l.epoch})]})},hp=({name:e,sworm:t,view:n})=>s(De,{live:si({sworm:t,name:e,view:n}),children:o=>s(
"pre",{children:JSON.stringify(o,null,2)})}),_p=({candidates:e,holder:t,name:n,onDone:o,sworm:l})=>{let i=e.map(({node:h})=>h).
filter(h=>h!==t?.node).sort(eo),[a,c]=Be(""),p=i.includes(a)?a:i[0],m=(h,v={})=>async()=>{await Jt(h,{body:{sworm:l,name:n,
...v}}),o()};return s("div",{class:"actions",children:[p===void 0?null:s($,{children:[s("label",{children:["Move to"," ",
s("select",{value:p,onChange:({currentTarget:{value:h}})=>c(h),children:i.map(h=>s("option",{value:h,children:h},h))})]}),
s(Gt,{label:"Move",question:\`Move \${n} to \${p}?\`,act:m("move",{node:p})})]}),s(Gt,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:m("restart")}),s(Gt,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:m("end"),isDangerous:!0})]})},uu=({name:e,sworm:t})=>{let[n,o]=Be(0),l=ge("why",{sworm:t,
name:e},fp,n);return s("section",{"aria-labelledby":"process",children:[s("header",{children:[s("h2",{id:"process",children:e}),
s("span",{class:"hint",children:["in ",t]})]}),s(De,{live:l,children:i=>s($,{children:[s("p",{class:"place",children:[s(
un,{level:dp[i.status]??"ok",children:i.status})," ",i.holder===void 0?null:s($,{children:["on ",s(rt,{node:i.holder.node})]}),
i.status!=="moving"||i.pendingMove===void 0?null:s($,{children:[", moves to ",s(rt,{node:i.pendingMove})]})]}),s("p",{children:[
s("strong",{children:"Why there?"})," ",i.why]}),i.holder===void 0?null:s(_p,{...i,name:e,sworm:t,onDone:()=>o(a=>a+1)}),
i.sends===void 0?null:s(au,{...i.sends}),s("div",{class:"columns",children:[s("div",{hidden:i.history.length===0,children:[
s("h3",{children:"What happened to it"}),s("ol",{class:"list timeline",children:i.history.toReversed().map(({atMs:a,what:c})=>s(
"li",{children:[s(mt,{ms:a})," ",s("span",{children:c})]},\`\${a} \${c}\`))})]}),s("div",{children:[s("h3",{children:"Detail\\
s"}),s(mp,{report:i})]})]}),i.views?.map(a=>s("div",{children:[s("h3",{children:["View “",a,"”"]}),s(hp,{name:e,sworm:t,
view:a})]},a)),s(ru,{name:e,sworm:t,hasViews:(i.views?.length??0)>0})]})})]})};var Zs=5e3,cu=100,gp=1e3,fu="results",du=()=>[...document.querySelectorAll(\`#\${fu} a.name\`)],pu=()=>{let{path:[e],query:t}=Se(),
n=Ot(null),o=e==="processes";pt(()=>{let a=c=>{let p=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");c.
key!=="/"||p||c.ctrlKey||c.metaKey||(c.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let l=a=>Rt(X(["processes"],{text:a,sworm:o?t.sworm:void 0}),o),i=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),du()[0]?.focus())};return s("form",{role:"search",onSubmit:a=>{a.preventDefault(),
o&&Rt(X(["processes"],{...t,open:1}),!0)},children:s("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:o?t.text??"":"",onInput:({currentTarget:{value:a}})=>l(a),
onKeyDown:i})})},yp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=du(),o=n.indexOf(
document.activeElement)+t;o<0?document.querySelector("[role=search] input").focus():n[o]?.focus()},vp=({sworm:e,text:t})=>{
let n=ge("stored",{sworm:e,prefix:t,limit:cu},Zs),o=n.data?.names.filter(({isAsleep:l})=>l)??[];return n.error!==void 0?
s("p",{class:"error",children:["The store of ",e,": ",n.error]}):o.length===0?null:s($,{children:[s("h3",{children:["Asl\\
eep in ",e]}),s("ol",{class:"list",children:o.map(({name:l})=>s("li",{children:s(Nt,{class:"name",name:l,sworm:e})},l))})]})},
wp=({isPartial:e,matches:t,names:n})=>s($,{children:[s("p",{class:"hint",role:"status",children:[t===0?"No process in me\\
mory has such a name":be(t,"process","processes"),t===gp?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",
e?". There are too many names to search all of them: type the whole name":""]}),s("table",{children:[s("caption",{class:"\\
unseen",children:"Processes"}),s("thead",{children:s("tr",{children:[s("th",{scope:"col",children:"Name"}),s("th",{scope:"\\
col",class:"minor",children:"Type"}),s("th",{scope:"col",class:"minor",children:"Sworm"}),s("th",{scope:"col",children:"\\
Node"})]})}),s("tbody",{id:fu,onKeyDown:yp,children:n.map(({name:o,node:l,sworm:i,type:a})=>s("tr",{children:[s("td",{children:s(
Nt,{class:"name",name:o,sworm:i})}),s("td",{class:"minor",children:a}),s("td",{class:"minor",children:i}),s("td",{children:s(
rt,{node:l})})]},JSON.stringify([i,o])))})]})]}),bp=({asleep:e=0,names:t,sworm:n})=>e===0?\`\${n} (\${t})\`:\`\${n} (\${t} in m\\
emory, \${e} asleep)\`,mu=()=>{let{query:e}=Se(),{sworm:t="",text:n=""}=e,o=ge("find",{text:n,sworm:t,limit:cu},Zs),{data:l=[]}=ge(
"sworms",{},Zs),i=l.filter(c=>c.isStored&&(t===""||c.sworm===t));pt(()=>{if(e.open===void 0||o.isStale||o.data===void 0)
return;let[c]=o.data.names;Rt(X(["processes"],{text:n,sworm:t}),!0),c!==void 0&&Rt(Xn(c.sworm,c.name))},[e.open,o.data]);
let a=c=>Rt(X(["processes"],{text:n,sworm:c}),!0);return s("section",{"aria-labelledby":"processes",children:[s("header",
{children:[s("h2",{id:"processes",children:"Processes"}),s("label",{children:["in"," ",s("select",{value:t,onChange:({currentTarget:{
value:c}})=>a(c),children:[s("option",{value:"",children:"all sworms"}),l.map(c=>s("option",{value:c.sworm,children:bp(c)},
c.sworm))]})]})]}),s(De,{live:o,children:c=>s(wp,{...c})}),i.map(({sworm:c})=>s(vp,{sworm:c,text:n},c))]})};var Sp=3e3,hu={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},_u={node:"",
process:"processes",execution:"workflows"},kp=(e,{data:t})=>{let[n="",o="",l=""]=e.path,i=vs(e);return n==="messages"?s(
xi,{minutes:i}):n==="processes"?s(mu,{}):n==="process"?s(uu,{sworm:o,name:l},\`\${o}/\${l}\`):n==="workflows"?s(_i,{chosen:o}):
n==="execution"?s(yi,{workflow:o,id:l},\`\${o}/\${l}\`):n==="events"?s(ii,{}):t===void 0?null:n==="node"?s(ou,{id:o,overview:t,
minutes:i},o):s(lu,{overview:t,minutes:i})},xp=({onToken:e})=>s("form",{class:"token",onSubmit:t=>{t.preventDefault(),oi(
String(new FormData(t.currentTarget).get("token"))),e()},children:[s("label",{for:"token",children:"This node requires i\\
ts token"}),s("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),s("button",{type:"submit",
children:"Continue"})]}),Rp=e=>{let t=Ot(null),n=Ot(e);return pt(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Tp=({onToken:e})=>{let t=Se(),[n=""]=t.path,o=Rp(t.path.join("/")),i=ge("overview",{minutes:n===
""||n==="node"?vs(t):1},Sp),a=[...t.path.slice(1),hu[_u[n]??n],"Sworm"];return pt(()=>{document.title=a.filter(Boolean).
join(" · ")}),s($,{children:[s("header",{class:"top",children:[s("h1",{children:"Sworm"}),s("nav",{"aria-label":"Views",
children:Object.entries(hu).map(([c,p])=>s("a",{href:X([c]),"aria-current":c===(_u[n]??n)?"page":void 0,children:p},c))}),
s(pu,{})]}),i.needsToken?s(xp,{onToken:e}):s($,{children:[s(wi,{live:i}),s("main",{ref:o,tabIndex:-1,children:kp(t,i)})]})]})},
Ep=()=>{let[e,t]=Be(0);return s(Tp,{onToken:()=>t(e+1)},e)};Wr(s(Ep,{}),document.body);})();
`
