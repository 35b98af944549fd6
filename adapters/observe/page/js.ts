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
"use strict";(()=>{var Jl,ue,Ss,kc,ln,ys,ks,xs,jo,Bl,wl,Ts,Yo,qo,Ko,xc,ql={},Kl=[],Tc=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
Ql=Array.isArray;function qt(e,t){for(var n in t)e[n]=t[n];return e}function Jo(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Mc(e,t,n){var l,o,s,a={};for(s in t)s=="key"?l=t[s]:s=="ref"?o=t[s]:a[s]=t[s];if(arguments.length>2&&(a.children=
arguments.length>3?Jl.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(s in e.defaultProps)a[s]===void 0&&
(a[s]=e.defaultProps[s]);return Gl(e,a,l,o,null)}function Gl(e,t,n,l,o){var s={type:e,props:t,key:n,ref:l,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:o??++Ss,__i:-1,__u:0};return o==null&&ue.vnode!=null&&ue.vnode(s),s}function ne(e){return e.children}function jl(e,t){this.props=e,this.context=t}function vn(e,t){if(t==null)return e.__?vn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?vn(e):null}function Ec(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,l=[],o=[],s=qt({},t);s.__v=t.__v+1,ue.vnode&&ue.
vnode(s),Qo(e.__P,s,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,l,n??vn(t),!!(32&t.__u),o),s.__v=t.__v,s.__.__k[s.__i]=
s,Ls(l,s,o),t.__e=t.__=null,s.__e!=n&&Ms(s)}}function Ms(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),Ms(e)}function vs(e){(!e.__d&&(e.__d=!0)&&
ln.push(e)&&!Yl.__r++||ys!=ue.debounceRendering)&&((ys=ue.debounceRendering)||ks)(Yl)}function Yl(){try{for(var e,t=1;ln.
length;)ln.length>t&&ln.sort(xs),e=ln.shift(),t=ln.length,Ec(e)}finally{ln.length=Yl.__r=0}}function Es(e,t,n,l,o,s,a,c,h,m,y){
var g,d,w,x,P,D,N=l&&l.__k||Kl,S=t.length;for(h=Ac(n,t,N,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(d=w.__i!=-1&&N[w.__i]||ql,
w.__i=g,D=Qo(e,w,d,o,s,a,c,h,m,y),x=w.__e,w.ref&&d.ref!=w.ref&&(d.ref&&Zo(d.ref,null,w),y.push(w.ref,w.__c||x,w)),P==null&&
x!=null&&(P=x),4&w.__u?(h=As(w,h,e),d.__e&&(d.__e=null)):typeof w.type=="function"&&D!==void 0?h=D:x&&(h=x.nextSibling),
w.__u&=-7);return n.__e=P,h}function Ac(e,t,n,l,o){var s,a,c,h,m,y=n.length,g=y,d=0;for(e.__k=new Array(o),s=0;s<o;s++)(a=
t[s])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a=="string"||typeof a=="number"||typeof a=="bigint"||a.constructor==
String?a=e.__k[s]=Gl(null,a,null,null,null):Ql(a)?a=e.__k[s]=Gl(ne,{children:a},null,null,null):a.constructor===void 0&&
a.__b>0?a=e.__k[s]=Gl(a.type,a.props,a.key,a.ref?a.ref:null,a.__v):e.__k[s]=a,h=s+d,a.__=e,a.__b=e.__b+1,c=null,(m=a.__i=
Rc(a,n,h,g))!=-1&&(g--,(c=n[m])&&(c.__u|=2)),c==null||c.__v==null?(m==-1&&(o>y?d--:o<y&&d++),typeof a.type!="function"&&
(a.__u|=4)):m!=h&&(m==h-1?d--:m==h+1?d++:(m>h?d--:d++,a.__u|=4))):e.__k[s]=null;if(g)for(s=0;s<y;s++)(c=n[s])!=null&&(2&
c.__u)==0&&(c.__e==l&&(l=vn(c)),Cs(c,c));return l}function As(e,t,n){var l,o;if(typeof e.type=="function"){for(l=e.__k,o=
0;l&&o<l.length;o++)l[o]&&(l[o].__=e,t=As(l[o],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=vn(e)),t=n.insertBefore(
e.__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Rc(e,t,n,l){var o,s,a,c=e.key,h=e.type,m=t[n],y=m!=null&&(2&m.__u)==0;if(m===null&&c==null||y&&c==m.key&&h==m.type)
return n;if(l>(y?1:0)){for(o=n-1,s=n+1;o>=0||s<t.length;)if((m=t[a=o>=0?o--:s++])!=null&&(2&m.__u)==0&&c==m.key&&h==m.type)
return a}return-1}function ws(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Tc.test(t)?n:n+
"px"}function Ul(e,t,n,l,o){var s,a;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&
(e.style.cssText=l=""),l)for(t in l)n&&t in n||ws(e.style,t,"");if(n)for(t in n)l&&n[t]==l[t]||ws(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")s=t!=(t=t.replace(Ts,"$1")),a=t.toLowerCase(),t=a in e||t=="onFocusOut"||t=="onFocusIn"?a.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+s]=n,n?l?n[wl]=l[wl]:(n[wl]=Yo,e.addEventListener(t,s?Ko:qo,s)):e.removeEventListener(t,s?Ko:qo,s);else{
if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function bs(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[Bl]==null)t[Bl]=Yo++;else if(t[Bl]<
n[wl])return;return n(ue.event?ue.event(t):t)}}}function Qo(e,t,n,l,o,s,a,c,h,m){var y,g,d,w,x,P,D,N,S,F,E,B,R,K,G,J,W=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),s=[c=t.__e=n.__e]),(y=ue.__b)&&y(t);e:if(typeof W==
"function"){g=a.length;try{if(S=t.props,F=W.prototype&&W.prototype.render,E=(y=W.contextType)&&l[y.__c],B=y?E?E.props.value:
y.__:l,n.__c?N=(d=t.__c=n.__c).__=d.__E:(F?t.__c=d=new W(S,B):(t.__c=d=new jl(S,B),d.constructor=W,d.render=Pc),E&&E.sub(
d),d.state||(d.state={}),d.__n=l,w=d.__d=!0,d.__h=[],d._sb=[]),F&&d.__s==null&&(d.__s=d.state),F&&W.getDerivedStateFromProps!=
null&&(d.__s==d.state&&(d.__s=qt({},d.__s)),qt(d.__s,W.getDerivedStateFromProps(S,d.__s))),x=d.props,P=d.state,d.__v=t,w)
F&&W.getDerivedStateFromProps==null&&d.componentWillMount!=null&&d.componentWillMount(),F&&d.componentDidMount!=null&&d.
__h.push(d.componentDidMount);else{if(F&&W.getDerivedStateFromProps==null&&S!==x&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(
S,B),t.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(S,d.__s,B)===!1){t.__v!=n.__v&&(d.props=
S,d.state=d.__s,d.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(M){M&&(M.__=t)}),Kl.push.apply(d.__h,d._sb),d._sb=
[],d.__h.length&&a.push(d),c=vn(n);break e}d.componentWillUpdate!=null&&d.componentWillUpdate(S,d.__s,B),F&&d.componentDidUpdate!=
null&&d.__h.push(function(){d.componentDidUpdate(x,P,D)})}if(d.context=B,d.props=S,d.__P=e,d.__e=!1,R=ue.__r,K=0,F)d.state=
d.__s,d.__d=!1,R&&R(t),y=d.render(d.props,d.state,d.context),Kl.push.apply(d.__h,d._sb),d._sb=[];else do d.__d=!1,R&&R(t),
y=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++K<25);d.state=d.__s,d.getChildContext!=null&&(l=qt(qt(
{},l),d.getChildContext())),F&&!w&&d.getSnapshotBeforeUpdate!=null&&(D=d.getSnapshotBeforeUpdate(x,P)),G=y!=null&&y.type===
ne&&y.key==null?Ps(y.props.children):y,c=Es(e,Ql(G)?G:[G],t,n,l,o,s,a,c,h,m),d.base=t.__e,t.__u&=-161,d.__h.length&&a.push(
d),N&&(d.__E=d.__=null)}catch(M){if(a.length=g,t.__v=null,h||s!=null){if(M.then){for(t.__u|=h?160:128;c&&c.nodeType==8&&
c.nextSibling;)c=c.nextSibling;s!=null&&(s[s.indexOf(c)]=null),t.__e=c}else if(s!=null)for(J=s.length;J--;)Jo(s[J])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),M.then||Rs(t),ue.__e(M,t,n)}}else s==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):c=t.__e=Lc(n.__e,t,n,l,o,s,a,h,m);return(y=ue.diffed)&&y(t),128&t.__u?void 0:c}function Rs(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Rs))}function Ls(e,t,n){for(var l=0;l<n.length;l++)Zo(n[l],n[++l],n[++l]);ue.__c&&ue.__c(t,e),e.some(
function(o){try{e=o.__h,o.__h=[],e.some(function(s){s.call(o)})}catch(s){ue.__e(s,o.__v)}})}function Ps(e){return typeof e!=
"object"||e==null||e.__b>0?e:Ql(e)?e.map(Ps):e.constructor!==void 0?null:qt({},e)}function Lc(e,t,n,l,o,s,a,c,h){var m,y,
g,d,w,x,P,D=n.props||ql,N=t.props,S=t.type;if(S=="svg"?o="http://www.w3.org/2000/svg":S=="math"?o="http://www.w3.org/199\\
8/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),s!=null){for(m=0;m<s.length;m++)if((w=s[m])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,s[m]=null;break}}if(e==null){if(S==null)return document.createTextNode(N);e=document.
createElementNS(o,S,N.is&&N),c&&(ue.__m&&ue.__m(t,s),c=!1),s=null}if(S==null)D===N||c&&e.data==N||(e.data=N);else{if(s=S==
"textarea"&&N.defaultValue!=null?null:s&&Jl.call(e.childNodes),!c&&s!=null)for(D={},m=0;m<e.attributes.length;m++)D[(w=e.
attributes[m]).name]=w.value;for(m in D)w=D[m],m=="dangerouslySetInnerHTML"?g=w:m=="children"||m in N||m=="value"&&"defa\\
ultValue"in N||m=="checked"&&"defaultChecked"in N||Ul(e,m,null,w,o);for(m in N)w=N[m],m=="children"?d=w:m=="dangerouslyS\\
etInnerHTML"?y=w:m=="value"?x=w:m=="checked"?P=w:c&&typeof w!="function"||D[m]===w||Ul(e,m,w,D[m],o);if(y)c||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),Es(t.type=="template"?e.content:
e,Ql(d)?d:[d],t,n,l,S=="foreignObject"?"http://www.w3.org/1999/xhtml":o,s,a,s?s[0]:n.__k&&vn(n,0),c,h),s!=null)for(m=s.length;m--;)
Jo(s[m]);c&&S!="textarea"||(m="value",S=="progress"&&x==null?e.removeAttribute("value"):x!=null&&(x!==e[m]||S=="progress"&&
!x||S=="option"&&x!=D[m])&&Ul(e,m,x,D[m],o),m="checked",P!=null&&P!=e[m]&&Ul(e,m,P,D[m],o))}return e}function Zo(e,t,n){
try{if(typeof e=="function"){var l=typeof e.__u=="function";l&&e.__u(),l&&t==null||(e.__u=e(t))}else e.current=t}catch(o){
ue.__e(o,n)}}function Cs(e,t,n){var l,o;if(ue.unmount&&ue.unmount(e),(l=e.ref)&&(l.current&&l.current!=e.__e||Zo(l,null,
t)),(l=e.__c)!=null){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(s){ue.__e(s,t)}l.base=l.__P=l.__n=null}
if(l=e.__k)for(o=0;o<l.length;o++)l[o]&&Cs(l[o],t,n||typeof e.type!="function");n||Jo(e.__e),e.__c=e.__=e.__e=void 0}function Pc(e,t,n){
return this.constructor(e,n)}function Ds(e,t,n){var l,o,s,a;t==document&&(t=document.documentElement),ue.__&&ue.__(e,t),
o=(l=typeof n=="function")?null:n&&n.__k||t.__k,s=[],a=[],Qo(t,e=(!l&&n||t).__k=Mc(ne,null,[e]),o||ql,ql,t.namespaceURI,
!l&&n?[n]:o?null:t.firstChild?Jl.call(t.childNodes):null,s,!l&&n?n:o?o.__e:t.firstChild,l,a),Ls(s,e,a),e.props.children=
null}Jl=Kl.slice,ue={__e:function(e,t,n,l){for(var o,s,a;t=t.__;)if((o=t.__c)&&!o.__)try{if((s=o.constructor)&&s.getDerivedStateFromError!=
null&&(o.setState(s.getDerivedStateFromError(e)),a=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,l||{}),a=o.__d),
a)return o.__E=o}catch(c){e=c}throw e}},Ss=0,kc=function(e){return e!=null&&e.constructor===void 0},jl.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=qt({},this.state),typeof e=="function"&&(e=
e(qt({},n),this.props)),e&&qt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),vs(this))},jl.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),vs(this))},jl.prototype.render=ne,ln=[],ks=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,xs=function(e,t){return e.__v.__b-t.__v.__b},Yl.__r=0,jo=Math.random().
toString(8),Bl="__d"+jo,wl="__a"+jo,Ts=/(PointerCapture)$|Capture$/i,Yo=0,qo=bs(!1),Ko=bs(!0),xc=0;var Kn,Me,Xo,Os,Xl=0,zs=[],Ae=ue,Ns=Ae.__b,Fs=Ae.__r,Hs=Ae.diffed,Vs=Ae.__c,Is=Ae.unmount,$s=Ae.__;function eo(e,t){Ae.__h&&
Ae.__h(Me,e,Xl||t),Xl=0;var n=Me.__H||(Me.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function nt(e){
return Xl=1,Cc(Gs,e)}function Cc(e,t,n){var l=eo(Kn++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):Gs(void 0,t),function(c){var h=l.
__N?l.__N[0]:l.__[0],m=l.t(h,c);h!==m&&(l.__N=[m,l.__[1]],l.__c.setState({}))}],l.__c=Me,!Me.__f)){var o=function(c,h,m){
if(!l.__c.__H)return!0;var y=!1,g=l.__c.props!==c;if(l.__c.__H.__.some(function(w){if(w.__N){y=!0;var x=w.__[0];w.__=w.__N,
w.__N=void 0,x!==w.__[0]&&(g=!0)}}),s){var d=s.call(this,c,h,m);return y?d||g:d}return!y||g};Me.__f=!0;var s=Me.shouldComponentUpdate,
a=Me.componentWillUpdate;Me.componentWillUpdate=function(c,h,m){if(this.__e){var y=s;s=void 0,o(c,h,m),s=y}a&&a.call(this,
c,h,m)},Me.shouldComponentUpdate=o}return l.__N||l.__}function ct(e,t){var n=eo(Kn++,3);!Ae.__s&&Bs(n.__H,t)&&(n.__=e,n.
u=t,Me.__H.__h.push(n))}function $t(e){return Xl=5,bl(function(){return{current:e}},[])}function bl(e,t){var n=eo(Kn++,7);return Bs(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function Us(){var e=eo(Kn++,11);if(!e.__){for(var t=Me.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function Dc(){for(var e;e=zs.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(Zl),
t.__h.some(er),t.__h=[]}catch(n){t.__h=[],Ae.__e(n,e.__v)}}}Ae.__b=function(e){Me=null,Ns&&Ns(e)},Ae.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),$s&&$s(e,t)},Ae.__r=function(e){Fs&&Fs(e),Kn=0;var t=(Me=e.__c).__H;t&&(Xo===Me?(t.__h=
[],Me.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(Zl),t.__h.some(er),t.__h=[],Kn=0)),
Xo=Me},Ae.diffed=function(e){Hs&&Hs(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(zs.push(t)!==1&&Os===Ae.requestAnimationFrame||
((Os=Ae.requestAnimationFrame)||Oc)(Dc)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),Xo=Me=null},Ae.__c=function(e,t){
t.some(function(n){try{n.__h.some(Zl),n.__h=n.__h.filter(function(l){return!l.__||er(l)})}catch(l){t.some(function(o){o.
__h&&(o.__h=[])}),t=[],Ae.__e(l,n.__v)}}),Vs&&Vs(e,t)},Ae.unmount=function(e){Is&&Is(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(l){try{Zl(l)}catch(o){t=o}}),n.__H=void 0,t&&Ae.__e(t,n.__v))};var Ws=typeof requestAnimationFrame=="funct\\
ion";function Oc(e){var t,n=function(){clearTimeout(l),Ws&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);Ws&&
(t=requestAnimationFrame(n))}function Zl(e){var t=Me,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Me=t}function er(e){
var t=Me;e.__c=e.__(),Me=t}function Bs(e,t){return!e||e.length!==t.length||t.some(function(n,l){return n!==e[l]})}function Gs(e,t){
return typeof t=="function"?t(e):t}var tr=new Intl.NumberFormat("en",{maximumFractionDigits:0}),nr=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
Nc=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),Fc=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),Hc=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),Vc=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),Ic="–",lr=e=>t=>t==null?Ic:e(t),ut=lr(e=>Math.abs(e)<10?
nr.format(e):tr.format(e)),Je=lr(e=>e<1e3?\`\${ut(e)} ms\`:e<6e4?\`\${nr.format(e/1e3)} s\`:\`\${tr.format(e/6e4)} min\`),Yn=lr(e=>e<
2**30?\`\${ut(e/2**20)} MiB\`:\`\${nr.format(e/2**30)} GiB\`),Wt=e=>Nc.format(e),js=e=>Fc.format(e),to=e=>Hc.format(e),qs=e=>Vc.
format(e),Qe=(e,t,n=\`\${t}s\`)=>\`\${tr.format(e)} \${e===1?t:n}\`;var Ks="sworm token",or=sessionStorage.getItem(Ks)??"",Ys=e=>{or=e,sessionStorage.setItem(Ks,e)},Sl=class extends Error{},
no=e=>e instanceof TypeError?"The node does not respond":e.message,wn=async(e,{body:t,signal:n}={})=>{let l=or===""?{}:{
authorization:\`Bearer \${or}\`};t!==void 0&&(l["content-type"]="application/json");let o=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},s=await fetch(e,{headers:l,...o,...n===void 0?{}:{signal:n}});if(s.ok)return s;let{error:a}=await s.json().
catch(()=>({})),c=a??\`The node responded with status \${s.status}\`;throw s.status===401?new Sl(c):new Error(c)},kl=(e,t)=>{
let n=Object.entries(t).filter(([,o])=>o!==void 0&&o!==""),l=new URLSearchParams(n.map(([o,s])=>[o,String(s)])).toString();
return l===""?e:\`\${e}?\${l}\`};var $c=2e3,Wc=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},Js=(e,t,n,l)=>{
let[{of:o,...s},a]=nt({});return ct(()=>Wc(async c=>{let h=m=>{c.aborted||a({data:m,of:e})};for(;!c.aborted;){try{await l(
await wn(e,{signal:c}),h)}catch(m){if(c.aborted)return;a(({data:y,of:g=e})=>({...y===void 0?{}:{data:y,of:g},error:no(m),
needsToken:m instanceof Sl}))}await new Promise(m=>setTimeout(m,t))}}),[e,t,n]),{...s,isStale:o!==e}},lt=(e,t,n,l=0)=>Js(
kl(e,t),n,l,async(o,s)=>s(await o.json())),zc=/^event: (\\w+)\\ndata: (.*)$/ms,Qs=e=>Js(kl("view",e),$c,0,async({body:t},n)=>{
let l=t.pipeThrough(new TextDecoderStream).getReader(),o="";for(let s=await l.read();!s.done;s=await l.read()){let a=(o+
s.value).split(\`

\`);o=a.pop();for(let c of a){let[,h,m]=zc.exec(c)??[];if(h==="value"&&n(JSON.parse(m)),h==="end")throw new Error(JSON.parse(
m))}}});var Uc=e=>{try{return decodeURIComponent(e)}catch{return e}},Bc=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(Uc),query:Object.fromEntries(new URLSearchParams(n))}},ze=(e,t={})=>kl(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),lo=e=>ze(["node",e]),Jn=(e,t)=>ze(["process",e,t]),zt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},At=()=>{let[e,t]=nt(location.hash);return ct(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),Bc(
e)};var Gc=0;function u(e,t,n,l,o,s){t||(t={});var a,c,h=t;if("ref"in h)for(c in h={},t)c=="ref"?a=t[c]:h[c]=t[c];var m={type:e,props:h,
key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--Gc,__i:-1,__u:0,__source:o,__self:s};if(typeof e==
"function"&&(a=e.defaultProps))for(c in a)h[c]===void 0&&(h[c]=a[c]);return ue.vnode&&ue.vnode(m),m}var ft=({node:e})=>u("a",{href:lo(e),children:e}),on=({class:e,name:t,sworm:n})=>u("a",{class:e,href:Jn(n,t),children:t}),
rn=({children:e,level:t})=>u("span",{class:\`status \${t}\`,children:e}),Qn=({ms:e})=>{let t=to(e)===to(Date.now());return u(
"time",{dateTime:new Date(e).toISOString(),title:qs(e),children:t?Wt(e):\`\${to(e)}, \${Wt(e)}\`})},Rt=({children:e,live:{data:t,
error:n}})=>u(ne,{children:[n===void 0?null:u("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?u("p",{
class:"empty",children:"Loading…"}):null:e(t)]});var jc=2e3,qc=100,Zs={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},Kc={warning:"warning",error:"critical"},Yc=({
atMs:e,count:t,level:n,names:l,node:o,sworm:s,text:a,untilMs:c})=>{let h=s===void 0,[m]=l,y=h?lo(o):l.length===1?Jn(s,m):
void 0;return u("li",{children:[u(Qn,{ms:c}),u("div",{children:[n==="info"?null:u(rn,{level:Kc[n],children:n})," ",y===void 0?
a:u("a",{href:y,children:a})," ",h?null:u("small",{children:["on ",u(ft,{node:o})]}),t>1&&Wt(e)!==Wt(c)?u("small",{children:[
", since ",Wt(e)]}):null,h||l.length<2?null:u("div",{class:"names",children:[l.map(g=>u(on,{name:g,sworm:s},g)),t>l.length?
u("small",{children:["and ",Qe(t-l.length,"other")]}):null]})]})]})},Jc=({atMs:e,kind:t,node:n,sworm:l="",text:o})=>[e,n,
t,l,o].join(" "),Xs=()=>{let{query:{before:e,group:t=""}}=At(),n=Zs[t]?.kinds.join()??"",l=lt("happened",{kinds:n,before:e,
limit:qc},jc);return u("section",{"aria-labelledby":"events",children:[u("header",{children:[u("h2",{id:"events",children:"\\
Events"}),u("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(Zs).map(([o,{label:s}])=>u("a",
{href:ze(["events"],{group:o}),"aria-current":o===t?"true":void 0,children:s},o))})]}),u(Rt,{live:l,children:({events:o,
next:s})=>u(ne,{children:[o.length===0?u("p",{class:"empty",children:"Nothing happened"}):null,u("ol",{class:"list timel\\
ine",children:o.map(a=>u(Yc,{...a},Jc(a)))}),u("p",{class:"pages",children:[e===void 0?null:u("a",{href:ze(["events"],{group:t}),
children:"Latest events"}),s===void 0?null:u("a",{href:ze(["events"],{group:t,before:s}),children:"Earlier events"})]})]})})]})};var ti=e=>e>=48&&e<=57,ei=(e,t)=>{let n=t;for(;n<e.length&&ti(e.charCodeAt(n));)n++;return n},Zn=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let l=n;for(;l>0&&ti(e.charCodeAt(l-1));)l--;let[o,s]=[ei(e,
l),ei(t,l)];if(o>l&&s>l&&o!==s)return o-s;let[a,c]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-c};var Xn=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([l,o])=>[l,t(o)]))};var oo=e=>{let t=e[0]?.length??0,n=e.map(l=>l.findIndex(o=>o!==null)).filter(l=>l>=0);return Math.max(0,Math.min(...n,t-
12))};var Qc=6e4,Zc=3,Xc=50,eu=250,rr=e=>{let t=e.filter(n=>n!==null).sort((n,l)=>n-l);return t[t.length>>1]??null},tu=e=>e.filter(
t=>t!==null).length>e.length/2?rr(e):null,nu=({cordoned:e,isSilent:t,status:n},{lag:l,p99:o},s)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:l!==null&&l>eu?["warning","overloaded"]:o!==null&&o>s?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],ni={critical:0,warning:1,unknown:2,ok:3},el=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Qc/e)),l=t.map(({series:a})=>Xn(a,c=>c.slice(-n))),o=l.map(a=>Xn(a,rr)),s=Math.max(Xc,(rr(o.map(({p99:a})=>a))??
0)*Zc);return t.map((a,c)=>{let h=o[c],[m,y]=nu(a,Xn(l[c],tu),s);return{node:a,level:m,status:y,recent:h}}).sort((a,c)=>ni[a.
level]-ni[c.level]||Zn(a.node.node,c.node.node))};var lu={ok:"✓",warning:"!",critical:"✕"},sr=8,ou=({nodes:e})=>u(ne,{children:["Look at ",e.slice(0,sr).map(({node:{node:t},
status:n},l)=>u("span",{children:[l===0?"":", ",u(ft,{node:t})," (",n,")"]},t)),e.length>sr?\` and \${Qe(e.length-sr,"more\\
 node")}\`:null]}),li=({live:{data:e,error:t}})=>{if(t!==void 0)return u("p",{class:"health critical",role:"alert",children:[
"✕ ",t]});if(e===void 0)return u("p",{class:"health",children:"Loading…"});let{findings:n,level:l,text:o}=e.health,s=el(
e).filter(({level:c})=>c==="warning"||c==="critical"),a=l==="ok"&&s.length>0?"warning":l;return u("div",{class:\`health \${a}\`,
children:[u("p",{role:"status",children:[u("span",{"aria-hidden":"true",children:lu[a]})," ",s.length===0?o:l==="ok"?"":
\`\${o}. \`,s.length===0?null:u(ou,{nodes:s})]}),n.length===0?null:u("details",{children:[u("summary",{children:"What is wr\\
ong, and what to do"}),u("ul",{children:n.map(({advice:c,text:h})=>u("li",{children:[h,c===void 0?null:u("small",{children:c})]},
h))})]})]})};var oi=[5,15,60],ru=15,ir=({query:e})=>oi.find(t=>String(t)===e.minutes)??ru,tl=({minutes:e})=>{let{path:t,query:n}=At();
return u("label",{class:"period",children:["Last"," ",u("select",{value:e,onChange:({currentTarget:{value:l}})=>zt(ze(t,
{...n,minutes:l}),!0),children:oi.map(l=>u("option",{value:l,children:[l," minutes"]},l))})]})};var su=(e,t)=>typeof e=="string"&&typeof t=="string"?Zn(e,t):Number(e??-1)-Number(t??-1),iu=(e,t,n)=>{let l=t.find(({id:s})=>s===
n.replace(/^-/,""));if(l===void 0)return e;let o=n.startsWith("-")?-1:1;return e.toSorted((s,a)=>o*su(l.value(s),l.value(
a)))},ro=({caption:e,columns:t,empty:n,keyOf:l,rows:o,sort:s=""})=>{let{path:a,query:c}=At(),h=c.sort??s,m=({id:d,isText:w})=>{
let[x,P]=w?[d,\`-\${d}\`]:[\`-\${d}\`,d];zt(ze(a,{...c,sort:h===x?P:x}),!0)},y=d=>h===d?"ascending":h===\`-\${d}\`?"descending":"\\
none",g=({isMinor:d,isText:w})=>\`\${w?"":"number"} \${d?"minor":""}\`.trim();return o.length===0?u("p",{class:"empty",children:n}):
u("table",{children:[u("caption",{class:"unseen",children:e}),u("thead",{children:u("tr",{children:t.map(d=>u("th",{scope:"\\
col",class:g(d),"aria-sort":y(d.id),children:u("button",{type:"button",onClick:()=>m(d),children:d.label})},d.id))})}),u(
"tbody",{children:iu(o,t,h).map(d=>u("tr",{children:t.map(w=>u("td",{class:g(w),children:w.show(d)},w.id))},l(d)))})]})};var au=3e3,xl={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},cu=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((o,s)=>o+s,0),
l=Object.entries(t).map(([o,s])=>\`\${xl[o]}: \${Je(s)}\`);return u("span",{class:"parts",title:l.join(\`
\`),children:[u("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([o,s])=>u("i",{class:o,style:{width:\`\${s/
n*100}%\`}},o))}),xl[e]]})},ri=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,show:({message:e,sworm:t,type:n})=>u(
ne,{children:[u("strong",{children:e})," ",u("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Calls",value:({
calls:e})=>e,show:({calls:e})=>ut(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,show:({errors:e})=>u(
"span",{class:e>0?"bad":"",children:ut(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,show:({mean:e})=>Je(
e)},{id:"p99",label:"p99",value:({p99:e})=>e,show:({p99:e})=>Je(e)},{id:"mostly",label:"Most of the time",isText:!0,value:({
mostly:e})=>xl[e],show:e=>u(cu,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>si(e)?.node??"",show:e=>{
let t=si(e);return t===void 0?null:u(ne,{children:[u(ft,{...t})," ",u("small",{children:Je(t.p99)})]})}}],si=({nodes:e})=>e.
toSorted((t,n)=>n.p99-t.p99)[0],uu=(e,t)=>e.flatMap(n=>{let l=n.nodes.find(({node:o})=>o===t);return l===void 0?[]:[{...n,
...l,nodes:[]}]}),ar=({minutes:e,node:t})=>{let n=lt("messages",{minutes:e},au),l=t===void 0?ri:ri.filter(({id:o})=>o!==
"slowest");return u(Rt,{live:n,children:({messages:o,silent:s})=>u(ne,{children:[u(ro,{caption:"Messages with their resp\\
onse times",columns:l,rows:t===void 0?o:uu(o,t),keyOf:({message:a,sworm:c,type:h})=>JSON.stringify([c,h,a]),sort:"-p99",
empty:\`No calls in the last \${Qe(e,"minute")}\`}),s.length>0&&t===void 0?u("p",{class:"hint",children:["Without the calls\\
 of ",s.join(", "),", which sent no data"]}):null]})})},ii=({minutes:e})=>u("section",{"aria-labelledby":"messages",children:[
u("header",{children:[u("h2",{id:"messages",children:"Messages"}),u(tl,{minutes:e})]}),u(ar,{minutes:e})]});var fu="uplot",pu="u-hz",du="u-vt",mu="u-title",hu="u-wrap",_u="u-under",gu="u-over",yu="u-axis",kn="u-off",vu="u-select",
wu="u-cursor-x",bu="u-cursor-y",Su="u-cursor-pt",ku="u-legend",xu="u-live",Tu="u-inline",Mu="u-series",Eu="u-marker",ai="\\
u-label",Au="u-value",Ml="width",El="height";var ci="bottom",nl="left",cr="right",Mr="#000",ui=Mr+"0",ur="mousemove",fi="mousedown",fr="mouseup",pi="mouseenter",di="\\
mouseleave",mi="dblclick",Ru="resize",Lu="scroll",hi="change",uo="dppxchange",Er="--",cl=typeof window<"u",_r=cl?document:
null,ol=cl?window:null,Pu=cl?navigator:null,ie,so;function gr(){let e=devicePixelRatio;ie!=e&&(ie=e,so&&vr(hi,so,gr),so=
matchMedia(\`(min-resolution: \${ie-.001}dppx) and (max-resolution: \${ie+.001}dppx)\`),xn(hi,so,gr),ol.dispatchEvent(new CustomEvent(
uo)))}function pt(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function yr(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ve(e,t,n){e.style[t]=n+"px"}function Lt(e,t,n,l){let o=_r.createElement(e);return t!=null&&pt(o,
t),n?.insertBefore(o,l),o}function bt(e,t){return Lt("div",e,t)}var _i=new WeakMap;function Ut(e,t,n,l,o){let s="transla\\
te("+t+"px,"+n+"px)",a=_i.get(e);s!=a&&(e.style.transform=s,_i.set(e,s),t<0||n<0||t>l||n>o?pt(e,kn):yr(e,kn))}var gi=new WeakMap;
function yi(e,t,n){let l=t+n,o=gi.get(e);l!=o&&(gi.set(e,l),e.style.background=t,e.style.borderColor=n)}var vi=new WeakMap;
function wi(e,t,n,l){let o=t+""+n,s=vi.get(e);o!=s&&(vi.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0)}var Ar={passive:!0},Cu={...Ar,capture:!0};function xn(e,t,n,l){t.addEventListener(
e,n,l?Cu:Ar)}function vr(e,t,n,l){t.removeEventListener(e,n,Ar)}cl&&gr();function Pt(e,t,n,l){let o;n=n||0,l=l||t.length-
1;let s=l<=2147483647;for(;l-n>1;)o=s?n+l>>1:dt((n+l)/2),t[o]<e?n=o:l=o;return e-t[n]<=t[l]-e?n:l}function Ki(e){return(n,l,o)=>{
let s=-1,a=-1;for(let c=l;c<=o;c++)if(e(n[c])){s=c;break}for(let c=o;c>=l;c--)if(e(n[c])){a=c;break}return[s,a]}}var Yi=e=>e!=
null,Ji=e=>e!=null&&e>0,mo=Ki(Yi),Du=Ki(Ji);function Ou(e,t,n,l=0,o=!1){let s=o?Du:mo,a=o?Ji:Yi;[t,n]=s(e,t,n);let c=e[t],
h=e[t];if(t>-1)if(l==1)c=e[t],h=e[n];else if(l==-1)c=e[n],h=e[t];else for(let m=t;m<=n;m++){let y=e[m];a(y)&&(y<c?c=y:y>
h&&(h=y))}return[c??de,h??-de]}function ho(e,t,n,l){let o=ki(e),s=ki(t);e==t&&(o==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Kt:Qi,c=o==1?dt:St,h=s==1?St:dt,m=c(a(De(e))),y=h(a(De(t))),g=rl(n,m),d=rl(n,y);return n==10&&(m<0&&(g=me(g,-m)),y<0&&(d=
me(d,-y))),l||n==2?(e=g*o,t=d*s):(e=ta(e,g),t=_o(t,d)),[e,t]}function Rr(e,t,n,l){let o=ho(e,t,n,l);return e==0&&(o[0]=0),
t==0&&(o[1]=0),o}var Lr=.1,bi={mode:3,pad:Lr},Rl={pad:0,soft:null,mode:0},Nu={min:Rl,max:Rl};function fo(e,t,n,l){return go(
n)?Si(e,t,n):(Rl.pad=n,Rl.soft=l?0:null,Rl.mode=l?3:0,Si(e,t,Nu))}function re(e,t){return e??t}function Fu(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Si(e,t,n){let l=n.min,o=n.max,s=re(l.pad,
0),a=re(o.pad,0),c=re(l.hard,-de),h=re(o.hard,de),m=re(l.soft,de),y=re(o.soft,-de),g=re(l.mode,0),d=re(o.mode,0),w=t-e,x=Kt(
w),P=Ze(De(e),De(t)),D=Kt(P),N=De(D-x);(w<1e-24||N>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&m!=de&&(s=0),d==2&&y!=-de&&(a=
0)));let S=w||P||1e3,F=Kt(S),E=rl(10,dt(F)),B=S*(w==0?e==0?.1:1:s),R=me(ta(e-B,E/10),24),K=e>=m&&(g==1||g==3&&R<=m||g==2&&
R>=m)?m:de,G=Ze(c,R<K&&e>=K?K:Ct(K,R)),J=S*(w==0?t==0?.1:1:a),W=me(_o(t+J,E/10),24),M=t<=y&&(d==1||d==3&&W>=y||d==2&&W<=
y)?y:-de,Q=Ct(h,W>M&&t<=M?M:Ze(M,W));return G==Q&&G==0&&(Q=100),[G,Q]}var Hu=new Intl.NumberFormat(cl?Pu.language:"en-US"),
Pr=e=>Hu.format(e),mt=Math,co=mt.PI,De=mt.abs,dt=mt.floor,Ce=mt.round,St=mt.ceil,Ct=mt.min,Ze=mt.max,rl=mt.pow,ki=mt.sign,
Kt=mt.log10,Qi=mt.log2,Vu=(e,t=1)=>mt.sinh(e)*t,pr=(e,t=1)=>mt.asinh(e/t),de=1/0;function xi(e){return(Kt((e^e>>31)-(e>>
31))|0)+1}function wr(e,t,n){return Ct(Ze(e,t),n)}function Zi(e){return typeof e=="function"}function ee(e){return Zi(e)?
e:()=>e}var Iu=()=>{},Xi=e=>e,ea=(e,t)=>t,$u=e=>null,Ti=e=>!0,Mi=(e,t)=>e==t,Wu=/\\.\\d*?(?=9{6,}|0{6,})/gm,Tn=e=>{if(la(e)||
an.has(e))return e;let t=\`\${e}\`,n=t.match(Wu);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,s]=t.
split("e");return+\`\${Tn(o)}e\${s}\`}return me(e,l)};function bn(e,t){return Tn(me(Tn(e/t))*t)}function _o(e,t){return Tn(St(
Tn(e/t))*t)}function ta(e,t){return Tn(dt(Tn(e/t))*t)}function me(e,t=0){if(la(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);
return Ce(l)/n}var an=new Map;function na(e){return((""+e).split(".")[1]||"").length}function Pl(e,t,n,l){let o=[],s=l.map(
na);for(let a=t;a<n;a++){let c=De(a),h=me(rl(e,a),c);for(let m=0;m<l.length;m++){let y=e==10?+\`\${l[m]}e\${a}\`:l[m]*h,g=(a>=
0?0:c)+(a>=s[m]?0:s[m]),d=e==10?y:me(y,g);o.push(d),an.set(d,g)}}return o}var Ll={},Cr=[],sl=[null,null],sn=Array.isArray,
la=Number.isInteger,zu=e=>e===void 0;function Ei(e){return typeof e=="string"}function go(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Uu(e){return e!=null&&typeof e=="object"}var Bu=Object.getPrototypeOf(
Uint8Array),oa="__proto__";function il(e,t=go){let n;if(sn(e)){let l=e.find(o=>o!=null);if(sn(l)||t(l)){n=Array(e.length);
for(let o=0;o<e.length;o++)n[o]=il(e[o],t)}else n=e.slice()}else if(e instanceof Bu)n=e.slice();else if(t(e)){n={};for(let l in e)
l!=oa&&(n[l]=il(e[l],t))}else n=e;return n}function Re(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)
o!=oa&&(go(e[o])?Re(e[o],il(l[o])):e[o]=il(l[o]))}return e}var Gu=0,ju=1,qu=2;function Ku(e,t,n){for(let l=0,o,s=-1;l<t.
length;l++){let a=t[l];if(a>s){for(o=a-1;o>=0&&e[o]==null;)e[o--]=null;for(o=a+1;o<n&&e[o]==null;)e[s=o++]=null}}}function Yu(e,t){
if(Zu(e)){let a=e[0].slice();for(let c=1;c<e.length;c++)a.push(...e[c].slice(1));return Xu(a[0])||(a=Qu(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let h=e[a][0],m=h.length;for(let y=0;y<m;y++)n.add(h[y])}let l=[Array.from(n).sort((a,c)=>a-
c)],o=l[0].length,s=new Map;for(let a=0;a<o;a++)s.set(l[0][a],a);for(let a=0;a<e.length;a++){let c=e[a],h=c[0];for(let m=1;m<
c.length;m++){let y=c[m],g=Array(o).fill(void 0),d=t?t[a][m]:ju,w=[];for(let x=0;x<y.length;x++){let P=y[x],D=s.get(h[x]);
P===null?d!=Gu&&(g[D]=P,d==qu&&w.push(D)):g[D]=P}Ku(g,w,o),l.push(g)}}return l}var Ju=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Qu(e){let t=e[0],n=t.length,l=Array(n);for(let s=0;s<l.length;s++)l[s]=s;l.sort(
(s,a)=>t[s]-t[a]);let o=[];for(let s=0;s<e.length;s++){let a=e[s],c=Array(n);for(let h=0;h<n;h++)c[h]=a[l[h]];o.push(c)}
return o}function Zu(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=
t){for(let s=0;s<n;s++)if(o[s]!=t[s])return!1}}return!0}function Xu(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-
1;for(;l<=o&&e[l]==null;)l++;for(;o>=l&&e[o]==null;)o--;if(o<=l)return!0;let s=Ze(1,dt((o-l+1)/t));for(let a=e[l],c=l+s;c<=
o;c+=s){let h=e[c];if(h!=null){if(h<=a)return!1;a=h}}return!0}var ra=["January","February","March","April","May","June",
"July","August","September","October","November","December"],sa=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function ia(e){return e.slice(0,3)}var ef=sa.map(ia),tf=ra.map(ia),nf={MMMM:ra,MMM:tf,WWWW:sa,WWW:ef};function Tl(e){
return(e<10?"0":"")+e}function lf(e){return(e<10?"00":e<100?"0":"")+e}var of={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Tl(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Tl(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Tl(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Tl(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Tl(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>lf(e.getMilliseconds())};function Dr(e,t){t=t||nf;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;for(;o=l.exec(
e);)n.push(o[0][0]=="{"?of[o[1]]:o[0]);return s=>{let a="";for(let c=0;c<n.length;c++)a+=typeof n[c]=="string"?n[c]:n[c](
s,t);return a}}var rf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function sf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==rf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var aa=e=>e%1==0,po=[1,2,2.5,5],af=Pl(10,-32,0,po),ca=Pl(10,0,32,po),cf=ca.filter(aa),Sn=af.concat(
ca),Or=\`
\`,ua="{YYYY}",Ai=Or+ua,fa="{M}/{D}",Al=Or+fa,io=Al+"/{YY}",pa="{aa}",uf="{h}:{mm}",ll=uf+pa,Ri=Or+ll,Li=":{ss}",ce=null;
function da(e){let t=e*1e3,n=t*60,l=n*60,o=l*24,s=o*30,a=o*365,h=(e==1?Pl(10,0,3,po).filter(aa):Pl(10,-3,0,po)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,l,l*2,l*3,l*4,l*6,l*8,l*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,s,s*2,s*
3,s*4,s*6,a,a*2,a*5,a*10,a*25,a*50,a*100]),m=[[a,ua,ce,ce,ce,ce,ce,ce,1],[o*28,"{MMM}",Ai,ce,ce,ce,ce,ce,1],[o,fa,Ai,ce,
ce,ce,ce,ce,1],[l,"{h}"+pa,io,ce,Al,ce,ce,ce,1],[n,ll,io,ce,Al,ce,ce,ce,1],[t,Li,io+" "+ll,ce,Al+" "+ll,ce,Ri,ce,1],[e,Li+
".{fff}",io+" "+ll,ce,Al+" "+ll,ce,Ri,ce,1]];function y(g){return(d,w,x,P,D,N)=>{let S=[],F=D>=a,E=D>=s&&D<a,B=g(x),R=me(
B*e,3),K=dr(B.getFullYear(),F?0:B.getMonth(),E||F?1:B.getDate()),G=me(K*e,3);if(E||F){let J=E?D/s:0,W=F?D/a:0,M=R==G?R:me(
dr(K.getFullYear()+W,K.getMonth()+J,1)*e,3),Q=new Date(Ce(M/e)),H=Q.getFullYear(),j=Q.getMonth();for(let z=0;M<=P;z++){let te=dr(
H+W*z,j+J*z,1),$=te-g(me(te*e,3));M=me((+te+$)*e,3),M<=P&&S.push(M)}}else{let J=D>=o?o:D,W=dt(x)-dt(R),M=G+W+_o(R-G,J);S.
push(M);let Q=g(M),H=Q.getHours()+Q.getMinutes()/n+Q.getSeconds()/l,j=D/l,z=d.axes[w]._space,te=N/z;for(;M=me(M+D,e==1?0:
3),!(M>P);)if(j>1){let $=dt(me(H+j,6))%24,le=g(M).getHours()-$;le>1&&(le=-1),M-=le*l,H=(H+j)%24;let fe=S[S.length-1];me(
(M-fe)/D,3)*te>=.7&&S.push(M)}else S.push(M)}return S}}return[h,m,y]}var[ff,pf,df]=da(1),[mf,hf,_f]=da(.001);Pl(2,-53,53,
[1]);function Pi(e,t){return e.map(n=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Ci(e,t){return(n,l,o,s,a)=>{
let c=t.find(x=>a>=x[0])||t[t.length-1],h,m,y,g,d,w;return l.map(x=>{let P=e(x),D=P.getFullYear(),N=P.getMonth(),S=P.getDate(),
F=P.getHours(),E=P.getMinutes(),B=P.getSeconds(),R=D!=h&&c[2]||N!=m&&c[3]||S!=y&&c[4]||F!=g&&c[5]||E!=d&&c[6]||B!=w&&c[7]||
c[1];return h=D,m=N,y=S,g=F,d=E,w=B,R(P)})}}function gf(e,t){let n=Dr(t);return(l,o,s,a,c)=>o.map(h=>n(e(h)))}function dr(e,t,n){
return new Date(e,t,n)}function Di(e,t){return t(e)}var yf="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Oi(e,t){return(n,l,o,s)=>s==
null?Er:t(e(l))}function vf(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function wf(e,t){return e.series[t].fill(e,t)}var bf={show:!0,live:!0,isolate:!1,mount:Iu,markers:{show:!0,width:2,stroke:vf,
fill:wf,dash:"solid"},idx:null,idxs:null,values:[]};function Sf(e,t){let n=e.cursor.points,l=bt(),o=n.size(e,t);ve(l,Ml,
o),ve(l,El,o);let s=o/-2;ve(l,"marginLeft",s),ve(l,"marginTop",s);let a=n.width(e,t,o);return a&&ve(l,"borderWidth",a),l}
function kf(e,t){let n=e.series[t].points;return n._fill||n._stroke}function xf(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function Tf(e,t){return e.series[t].points.size}var mr=[0,0];function Mf(e,t,n){return mr[0]=t,mr[1]=n,mr}function ao(e,t,n,l=!0){
return o=>{o.button==0&&(!l||o.target==t)&&n(o)}}function hr(e,t,n,l=!0){return o=>{(!l||o.target==t)&&n(o)}}var Ef={show:!0,
x:!0,y:!0,lock:!1,move:Mf,points:{one:!1,show:Sf,size:Tf,width:0,stroke:xf,fill:kf},bind:{mousedown:ao,mouseup:ao,click:ao,
dblclick:ao,mousemove:hr,mouseleave:hr,mouseenter:hr},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},ma={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Nr=Re({},ma,
{filter:ea}),ha=Re({},Nr,{size:10}),_a=Re({},ma,{show:!1}),Fr='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
ga="bold "+Fr,ya=1.5,Ni={show:!0,scale:"x",stroke:Mr,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ga,
side:2,grid:Nr,ticks:ha,border:_a,font:Fr,lineGap:ya,rotate:0},Af="Value",Rf="Time",Fi={show:!0,scale:"x",auto:!1,sorted:1,
min:de,max:-de,idxs:[]};function Lf(e,t,n,l,o){return t.map(s=>s==null?"":Pr(s))}function Pf(e,t,n,l,o,s,a){let c=[],h=an.
get(o)||0;n=a?n:me(_o(n,o),h);for(let m=n;m<=l;m=me(m+o,h))c.push(Object.is(m,-0)?0:m);return c}function br(e,t,n,l,o,s,a){
let c=[],h=e.scales[e.axes[t].scale].log,m=h==10?Kt:Qi,y=dt(m(n));o=rl(h,y),h==10&&(o=Sn[Pt(o,Sn)]);let g=n,d=o*h;h==10&&
(d=Sn[Pt(d,Sn)]);do c.push(g),g=g+o,h==10&&!an.has(g)&&(g=me(g,an.get(o))),g>=d&&(o=g,d=o*h,h==10&&(d=Sn[Pt(d,Sn)]));while(g<=
l);return c}function Cf(e,t,n,l,o,s,a){let h=e.scales[e.axes[t].scale].asinh,m=l>h?br(e,t,Ze(h,n),l,o):[h],y=l>=0&&n<=0?
[0]:[];return(n<-h?br(e,t,Ze(h,-l),-n,o):[h]).reverse().map(d=>-d).concat(y,m)}var va=/./,Df=/[12357]/,Of=/[125]/,Hi=/1/,
Sr=(e,t,n,l)=>e.map((o,s)=>t==4&&o==0||s%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function Nf(e,t,n,l,o){let s=e.
axes[n],a=s.scale,c=e.scales[a],h=e.valToPos,m=s._space,y=h(10,a),g=h(9,a)-y>=m?va:h(7,a)-y>=m?Df:h(5,a)-y>=m?Of:Hi;if(g==
Hi){let d=De(h(1,a)-y);if(d<m)return Sr(t.slice().reverse(),c.distr,g,St(m/d)).reverse()}return Sr(t,c.distr,g,1)}function Ff(e,t,n,l,o){
let s=e.axes[n],a=s.scale,c=s._space,h=e.valToPos,m=De(h(1,a)-h(2,a));return m<c?Sr(t.slice().reverse(),3,va,St(c/m)).reverse():
t}function Hf(e,t,n,l){return l==null?Er:t==null?"":Pr(t)}var Vi={show:!0,scale:"y",stroke:Mr,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:ga,side:3,grid:Nr,ticks:ha,border:_a,font:Fr,lineGap:ya,rotate:0};function Vf(e,t){let n=3+
(e||1)*2;return me(n*t,3)}function If(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],s=e.valToPos(o[l[0]],n,!0),a=e.valToPos(
o[l[1]],n,!0),c=De(a-s),h=e.series[t],m=c/(h.points.space*ie);return l[1]-l[0]<=m}var Ii={scale:null,auto:!0,sorted:0,min:de,
max:-de},wa=(e,t,n,l,o)=>o,$i={show:!0,auto:!0,sorted:0,gaps:wa,alpha:1,facets:[Re({},Ii,{scale:"x"}),Re({},Ii,{scale:"y"})]},
Wi={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:wa,alpha:1,points:{show:If,filter:null},values:null,min:de,max:-de,
idxs:[],path:null,clip:null};function $f(e,t,n,l,o){return n/10}var ba={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Wf=Re({},ba,{time:!1,ori:1}),zi={};function Sa(e,t){let n=zi[e];return n||(n={key:e,plots:[],sub(l){
n.plots.push(l)},unsub(l){n.plots=n.plots.filter(o=>o!=l)},pub(l,o,s,a,c,h,m){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
o&&n.plots[y].pub(l,o,s,a,c,h,m)}},e!=null&&(zi[e]=n)),n}var al=1,kr=2;function Mn(e,t,n){let l=e.mode,o=e.series[t],s=l==
2?e._data[t]:e._data,a=e.scales,c=e.bbox,h=s[0],m=l==2?s[1]:s[t],y=l==2?a[o.facets[0].scale]:a[e.series[0].scale],g=l==2?
a[o.facets[1].scale]:a[o.scale],d=c.left,w=c.top,x=c.width,P=c.height,D=e.valToPosH,N=e.valToPosV;return y.ori==0?n(o,h,
m,y,g,D,N,d,w,x,P,vo,ul,bo,xa,Ma):n(o,h,m,y,g,N,D,w,d,P,x,wo,fl,Ir,Ta,Ea)}function Hr(e,t){let n=0,l=0,o=re(e.bands,Cr);
for(let s=0;s<o.length;s++){let a=o[s];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?l|=1:l|=2)}return[n,l==1?-1:l==2?
1:l==3?2:0]}function zf(e,t,n,l,o){let s=e.mode,a=e.series[t],c=s==2?a.facets[1].scale:a.scale,h=e.scales[c];return o==-1?
h.min:o==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Yt(e,t,n,l,o,s){return Mn(e,t,(a,c,h,m,y,g,d,w,x,P,D)=>{let N=a.
pxRound,S=m.dir*(m.ori==0?1:-1),F=m.ori==0?ul:fl,E,B;S==1?(E=n,B=l):(E=l,B=n);let R=N(g(c[E],m,P,w)),K=N(d(h[E],y,D,x)),
G=N(g(c[B],m,P,w)),J=N(d(s==1?y.max:y.min,y,D,x)),W=new Path2D(o);return F(W,G,J),F(W,R,J),F(W,R,K),W})}function yo(e,t,n,l,o,s){
let a=null;if(e.length>0){a=new Path2D;let c=t==0?bo:Ir,h=n;for(let g=0;g<e.length;g++){let d=e[g];if(d[1]>d[0]){let w=d[0]-
h;w>0&&c(a,h,l,w,l+s),h=d[1]}}let m=n+o-h,y=10;m>0&&c(a,h,l-y/2,m,l+s+y)}return a}function Uf(e,t,n){let l=e[e.length-1];
l&&l[0]==t?l[1]=n:e.push([t,n])}function Vr(e,t,n,l,o,s,a){let c=[],h=e.length;for(let m=o==1?n:l;m>=n&&m<=l;m+=o)if(t[m]===
null){let g=m,d=m;if(o==1)for(;++m<=l&&t[m]===null;)d=m;else for(;--m>=n&&t[m]===null;)d=m;let w=s(e[g]),x=d==g?w:s(e[d]),
P=g-o;w=a<=0&&P>=0&&P<h?s(e[P]):w;let N=d+o;x=a>=0&&N>=0&&N<h?s(e[N]):x,x>=w&&c.push([w,x])}return c}function Ui(e){return e==
0?Xi:e==1?Ce:t=>bn(t,e)}function ka(e){let t=e==0?vo:wo,n=e==0?(o,s,a,c,h,m)=>{o.arcTo(s,a,c,h,m)}:(o,s,a,c,h,m)=>{o.arcTo(
a,s,h,c,m)},l=e==0?(o,s,a,c,h)=>{o.rect(s,a,c,h)}:(o,s,a,c,h)=>{o.rect(a,s,h,c)};return(o,s,a,c,h,m=0,y=0)=>{m==0&&y==0?
l(o,s,a,c,h):(m=Ct(m,c/2,h/2),y=Ct(y,c/2,h/2),t(o,s+m,a),n(o,s+c,a,s+c,a+h,m),n(o,s+c,a+h,s,a+h,y),n(o,s,a+h,s,a,y),n(o,
s,a,s+c,a,m),o.closePath())}}var vo=(e,t,n)=>{e.moveTo(t,n)},wo=(e,t,n)=>{e.moveTo(n,t)},ul=(e,t,n)=>{e.lineTo(t,n)},fl=(e,t,n)=>{
e.lineTo(n,t)},bo=ka(0),Ir=ka(1),xa=(e,t,n,l,o,s)=>{e.arc(t,n,l,o,s)},Ta=(e,t,n,l,o,s)=>{e.arc(n,t,l,o,s)},Ma=(e,t,n,l,o,s,a)=>{
e.bezierCurveTo(t,n,l,o,s,a)},Ea=(e,t,n,l,o,s,a)=>{e.bezierCurveTo(n,t,o,l,a,s)};function Aa(e){return(t,n,l,o,s)=>Mn(t,
n,(a,c,h,m,y,g,d,w,x,P,D)=>{let{pxRound:N,points:S}=a,F,E;m.ori==0?(F=vo,E=xa):(F=wo,E=Ta);let B=me(S.width*ie,3),R=(S.size-
S.width)/2*ie,K=me(R*2,3),G=new Path2D,J=new Path2D,{left:W,top:M,width:Q,height:H}=t.bbox;bo(J,W-K,M-K,Q+K*2,H+K*2);let j=z=>{
if(h[z]!=null){let te=N(g(c[z],m,P,w)),$=N(d(h[z],y,D,x));F(G,te+R,$),E(G,te,$,R,0,co*2)}};if(s)s.forEach(j);else for(let z=l;z<=
o;z++)j(z);return{stroke:B>0?G:null,fill:G,clip:J,flags:al|kr}})}function Ra(e){return(t,n,l,o,s,a)=>{l!=o&&(s!=l&&a!=l&&
e(t,n,l),s!=o&&a!=o&&e(t,n,o),e(t,n,a))}}var Bf=Ra(ul),Gf=Ra(fl);function La(e){let t=re(e?.alignGaps,0);return(n,l,o,s)=>Mn(
n,l,(a,c,h,m,y,g,d,w,x,P,D)=>{[o,s]=mo(h,o,s);let N=a.pxRound,S=H=>N(g(H,m,P,w)),F=H=>N(d(H,y,D,x)),E,B;m.ori==0?(E=ul,B=
Bf):(E=fl,B=Gf);let R=m.dir*(m.ori==0?1:-1),K={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:al},G=K.stroke,
J=!1;if(s-o>=P*4){let H=V=>n.posToVal(V,m.key,!0),j=null,z=null,te,$,Xe,we=S(c[R==1?o:s]),le=S(c[o]),fe=S(c[s]),Z=H(R==1?
le+1:fe-1);for(let V=R==1?o:s;V>=o&&V<=s;V+=R){let Le=c[V],be=(R==1?Le<Z:Le>Z)?we:S(Le),ae=h[V];be==we?ae!=null?($=ae,j==
null?(E(G,be,F($)),te=j=z=$):$<j?j=$:$>z&&(z=$)):ae===null&&(J=!0):(j!=null&&B(G,we,F(j),F(z),F(te),F($)),ae!=null?($=ae,
E(G,be,F($)),j=z=te=$):(j=z=null,ae===null&&(J=!0)),we=be,Z=H(we+R))}j!=null&&j!=z&&Xe!=we&&B(G,we,F(j),F(z),F(te),F($))}else
for(let H=R==1?o:s;H>=o&&H<=s;H+=R){let j=h[H];j===null?J=!0:j!=null&&E(G,S(c[H]),F(j))}let[M,Q]=Hr(n,l);if(a.fill!=null||
M!=0){let H=K.fill=new Path2D(G),j=a.fillTo(n,l,a.min,a.max,M),z=F(j),te=S(c[o]),$=S(c[s]);R==-1&&([$,te]=[te,$]),E(H,$,
z),E(H,te,z)}if(!a.spanGaps){let H=[];J&&H.push(...Vr(c,h,o,s,R,S,t)),K.gaps=H=a.gaps(n,l,o,s,H),K.clip=yo(H,m.ori,w,x,P,
D)}return Q!=0&&(K.band=Q==2?[Yt(n,l,o,s,G,-1),Yt(n,l,o,s,G,1)]:Yt(n,l,o,s,G,Q)),K})}function jf(e){let t=re(e.align,1),
n=re(e.ascDesc,!1),l=re(e.alignGaps,0),o=re(e.extend,!1);return(s,a,c,h)=>Mn(s,a,(m,y,g,d,w,x,P,D,N,S,F)=>{[c,h]=mo(g,c,
h);let E=m.pxRound,{left:B,width:R}=s.bbox,K=le=>E(x(le,d,S,D)),G=le=>E(P(le,w,F,N)),J=d.ori==0?ul:fl,W={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:al},M=W.stroke,Q=d.dir*(d.ori==0?1:-1),H=G(g[Q==1?c:h]),j=K(y[Q==1?c:h]),z=j,
te=j;o&&t==-1&&(te=B,J(M,te,H)),J(M,j,H);for(let le=Q==1?c:h;le>=c&&le<=h;le+=Q){let fe=g[le];if(fe==null)continue;let Z=K(
y[le]),V=G(fe);t==1?J(M,Z,H):J(M,z,V),J(M,Z,V),H=V,z=Z}let $=z;o&&t==1&&($=B+R,J(M,$,H));let[Xe,we]=Hr(s,a);if(m.fill!=null||
Xe!=0){let le=W.fill=new Path2D(M),fe=m.fillTo(s,a,m.min,m.max,Xe),Z=G(fe);J(le,$,Z),J(le,te,Z)}if(!m.spanGaps){let le=[];
le.push(...Vr(y,g,c,h,Q,K,l));let fe=m.width*ie/2,Z=n||t==1?fe:-fe,V=n||t==-1?-fe:fe;le.forEach(Le=>{Le[0]+=Z,Le[1]+=V}),
W.gaps=le=m.gaps(s,a,c,h,le),W.clip=yo(le,d.ori,D,N,S,F)}return we!=0&&(W.band=we==2?[Yt(s,a,c,h,M,-1),Yt(s,a,c,h,M,1)]:
Yt(s,a,c,h,M,we)),W})}function Bi(e,t,n,l,o,s,a=de){if(e.length>1){let c=null;for(let h=0,m=1/0;h<e.length;h++)if(t[h]!==
void 0){if(c!=null){let y=De(e[h]-e[c]);y<m&&(m=y,a=De(n(e[h],l,o,s)-n(e[c],l,o,s)))}c=h}}return a}function qf(e){e=e||Ll;
let t=re(e.size,[.6,de,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let s=ee(o),a=1-
t[0],c=re(t[1],de),h=re(t[2],1),m=re(e.disp,Ll),y=re(e.each,w=>{}),{fill:g,stroke:d}=m;return(w,x,P,D)=>Mn(w,x,(N,S,F,E,B,R,K,G,J,W,M)=>{
let Q=N.pxRound,H=n,j=l*ie,z=c*ie,te=h*ie,$,Xe;E.ori==0?[$,Xe]=s(w,x):[Xe,$]=s(w,x);let we=E.dir*(E.ori==0?1:-1),le=E.ori==
0?bo:Ir,fe=E.ori==0?y:(C,he,Pe,Cn,fn,Ot,pn)=>{y(C,he,Pe,fn,Cn,pn,Ot)},Z=re(w.bands,Cr).find(C=>C.series[0]==x),V=Z!=null?
Z.dir:0,Le=N.fillTo(w,x,N.min,N.max,V),Ge=Q(K(Le,B,M,J)),be,ae,kt,ot=W,ke=Q(N.width*ie),Dt=!1,Bt=null,ht=null,Qt=null,Rn=null;
g!=null&&(ke==0||d!=null)&&(Dt=!0,Bt=g.values(w,x,P,D),ht=new Map,new Set(Bt).forEach(C=>{C!=null&&ht.set(C,new Path2D)}),
ke>0&&(Qt=d.values(w,x,P,D),Rn=new Map,new Set(Qt).forEach(C=>{C!=null&&Rn.set(C,new Path2D)})));let{x0:Ln,size:pl}=m;if(Ln!=
null&&pl!=null){H=1,S=Ln.values(w,x,P,D),Ln.unit==2&&(S=S.map(Pe=>w.posToVal(G+Pe*W,E.key,!0)));let C=pl.values(w,x,P,D);
pl.unit==2?ae=C[0]*W:ae=R(C[0],E,W,G)-R(0,E,W,G),ot=Bi(S,F,R,E,W,G,ot),kt=ot-ae+j}else ot=Bi(S,F,R,E,W,G,ot),kt=ot*a+j,ae=
ot-kt;kt<1&&(kt=0),ke>=ae/2&&(ke=0),kt<5&&(Q=Xi);let Dl=kt>0,cn=ot-kt-(Dl?ke:0);ae=Q(wr(cn,te,z)),be=(H==0?ae/2:H==we?0:
ae)-H*we*((H==0?j/2:0)+(Dl?ke/2:0));let je={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Pn=Dt?null:new Path2D,
Gt=null;if(Z!=null)Gt=w.data[Z.series[1]];else{let{y0:C,y1:he}=m;C!=null&&he!=null&&(F=he.values(w,x,P,D),Gt=C.values(w,
x,P,D))}let un=$*ae,Y=Xe*ae;for(let C=we==1?P:D;C>=P&&C<=D;C+=we){let he=F[C];if(he==null)continue;if(Gt!=null){let et=Gt[C]??
0;if(he-et==0)continue;Ge=K(et,B,M,J)}let Pe=E.distr!=2||m!=null?S[C]:C,Cn=R(Pe,E,W,G),fn=K(re(he,Le),B,M,J),Ot=Q(Cn-be),
pn=Q(Ze(fn,Ge)),rt=Q(Ct(fn,Ge)),_t=pn-rt;if(he!=null){let et=he<0?Y:un,xt=he<0?un:Y;Dt?(ke>0&&Qt[C]!=null&&le(Rn.get(Qt[C]),
Ot,rt+dt(ke/2),ae,Ze(0,_t-ke),et,xt),Bt[C]!=null&&le(ht.get(Bt[C]),Ot,rt+dt(ke/2),ae,Ze(0,_t-ke),et,xt)):le(Pn,Ot,rt+dt(
ke/2),ae,Ze(0,_t-ke),et,xt),fe(w,x,C,Ot-ke/2,rt,ae+ke,_t)}}return ke>0?je.stroke=Dt?Rn:Pn:Dt||(je._fill=N.width==0?N._fill:
N._stroke??N._fill,je.width=0),je.fill=Dt?ht:Pn,je})}function Kf(e,t){let n=re(t?.alignGaps,0);return(l,o,s,a)=>Mn(l,o,(c,h,m,y,g,d,w,x,P,D,N)=>{
[s,a]=mo(m,s,a);let S=c.pxRound,F=$=>S(d($,y,D,x)),E=$=>S(w($,g,N,P)),B,R,K;y.ori==0?(B=vo,K=ul,R=Ma):(B=wo,K=fl,R=Ea);let G=y.
dir*(y.ori==0?1:-1),J=F(h[G==1?s:a]),W=J,M=[],Q=[];for(let $=G==1?s:a;$>=s&&$<=a;$+=G)if(m[$]!=null){let we=h[$],le=F(we);
M.push(W=le),Q.push(E(m[$]))}let H={stroke:e(M,Q,B,K,R,S),fill:null,clip:null,band:null,gaps:null,flags:al},j=H.stroke,[
z,te]=Hr(l,o);if(c.fill!=null||z!=0){let $=H.fill=new Path2D(j),Xe=c.fillTo(l,o,c.min,c.max,z),we=E(Xe);K($,W,we),K($,J,
we)}if(!c.spanGaps){let $=[];$.push(...Vr(h,m,s,a,G,F,n)),H.gaps=$=c.gaps(l,o,s,a,$),H.clip=yo($,y.ori,x,P,D,N)}return te!=
0&&(H.band=te==2?[Yt(l,o,s,a,j,-1),Yt(l,o,s,a,j,1)]:Yt(l,o,s,a,j,te)),H})}function Yf(e){return Kf(Jf,e)}function Jf(e,t,n,l,o,s){
let a=e.length;if(a<2)return null;let c=new Path2D;if(n(c,e[0],t[0]),a==2)l(c,e[1],t[1]);else{let h=Array(a),m=Array(a-1),
y=Array(a-1),g=Array(a-1);for(let d=0;d<a-1;d++)y[d]=t[d+1]-t[d],g[d]=e[d+1]-e[d],m[d]=y[d]/g[d];h[0]=m[0];for(let d=1;d<
a-1;d++)m[d]===0||m[d-1]===0||m[d-1]>0!=m[d]>0?h[d]=0:(h[d]=3*(g[d-1]+g[d])/((2*g[d]+g[d-1])/m[d-1]+(g[d]+2*g[d-1])/m[d]),
isFinite(h[d])||(h[d]=0));h[a-1]=m[a-2];for(let d=0;d<a-1;d++)o(c,e[d]+g[d]/3,t[d]+h[d]*g[d]/3,e[d+1]-g[d]/3,t[d+1]-h[d+
1]*g[d]/3,e[d+1],t[d+1])}return c}var xr=new Set;function Gi(){for(let e of xr)e.syncRect(!0)}cl&&(xn(Ru,ol,Gi),xn(Lu,ol,
Gi,!0),xn(uo,ol,()=>{Ue.pxRatio=ie}));var Qf=La(),Zf=Aa();function ji(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((s,a)=>Tr(s,a,t,n))}function Xf(e,t){return e.map((n,l)=>l==0?{}:Re({},t,n))}function Tr(e,t,n,l){
return Re({},t==0?n:l,e)}function Pa(e,t,n){return t==null?sl:[t,n]}var ep=Pa;function tp(e,t,n){return t==null?sl:fo(t,
n,Lr,!0)}function Ca(e,t,n,l){return t==null?sl:ho(t,n,e.scales[l].log,!1)}var np=Ca;function Da(e,t,n,l){return t==null?
sl:Rr(t,n,e.scales[l].log,!1)}var lp=Da;function op(e,t,n,l,o){let s=Ze(xi(e),xi(t)),a=t-e,c=Pt(o/l*a,n);do{let h=n[c],m=l*
h/a;if(m>=o&&s+(h<5?an.get(h):0)<=17)return[h,m]}while(++c<n.length);return[0,0]}function qi(e){let t,n;return e=e.replace(
/(\\d+)px/,(l,o)=>(t=Ce((n=+o)*ie))+"px"),[e,t,n]}function rp(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=me(t[2]*ie,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ue(e,t,n){let l={mode:re(e.mode,1)},o=l.mode;function s(r,i,f,p){
let _=i.valToPct(r);return p+f*(i.dir==-1?1-_:_)}function a(r,i,f,p){let _=i.valToPct(r);return p+f*(i.dir==-1?_:1-_)}function c(r,i,f,p){
return i.ori==0?s(r,i,f,p):a(r,i,f,p)}l.valToPosH=s,l.valToPosV=a;let h=!1;l.status=0;let m=l.root=bt(fu);if(e.id!=null&&
(m.id=e.id),pt(m,e.class),e.title){let r=bt(mu,m);r.textContent=e.title}let y=Lt("canvas"),g=l.ctx=y.getContext("2d"),d=bt(
hu,m);xn("click",d,r=>{r.target===x&&(_e!=Un||Se!=Bn)&&We.click(l,r)},!0);let w=l.under=bt(_u,d);d.appendChild(y);let x=l.
over=bt(gu,d);e=il(e);let P=+re(e.pxAlign,1),D=Ui(P);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(l,e)||e)});let N=e.ms||
.001,S=l.series=o==1?ji(e.series||[],Fi,Wi,!1):Xf(e.series||[null],$i),F=l.axes=ji(e.axes||[],Ni,Vi,!0),E=l.scales={},B=l.
bands=e.bands||[];B.forEach(r=>{r.fill=ee(r.fill||null),r.dir=re(r.dir,-1)});let R=o==2?S[1].facets[0].scale:S[0].scale,
K={axes:ac,series:lc},G=(e.drawOrder||["axes","series"]).map(r=>K[r]);function J(r){let i=r.distr==3?f=>Kt(f>0?f:r.clamp(
l,f,r.min,r.max,r.key)):r.distr==4?f=>pr(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let p=i(f),{_min:_,_max:v}=r,
b=v-_;return(p-_)/b}}function W(r){let i=E[r];if(i==null){let f=(e.scales||Ll)[r]||Ll;if(f.from!=null){W(f.from);let p=Re(
{},E[f.from],f,{key:r});p.valToPct=J(p),E[r]=p}else{i=E[r]=Re({},r==R?ba:Wf,f),i.key=r;let p=i.time,_=i.range,v=sn(_);if((r!=
R||o==2&&!p)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?bi:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?bi:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&go(_))){let b=_;_=(k,T,A)=>T==null?sl:fo(T,A,b)}i.range=ee(_||(p?ep:r==R?i.distr==3?np:i.
distr==4?lp:Pa:i.distr==3?Ca:i.distr==4?Da:tp)),i.auto=ee(v?!1:i.auto),i.clamp=ee(i.clamp||$f),i._min=i._max=null,i.valToPct=
J(i)}}}W("x"),W("y"),o==1&&S.forEach(r=>{W(r.scale)}),F.forEach(r=>{W(r.scale)});for(let r in e.scales)W(r);let M=E[R],Q=M.
distr,H,j;M.ori==0?(pt(m,pu),H=s,j=a):(pt(m,du),H=a,j=s);let z={};for(let r in E){let i=E[r];(i.min!=null||i.max!=null)&&
(z[r]={min:i.min,max:i.max},i.min=i.max=null)}let te=e.tzDate||(r=>new Date(Ce(r/N))),$=e.fmtDate||Dr,Xe=N==1?df(te):_f(
te),we=Ci(te,Pi(N==1?pf:hf,$)),le=Oi(te,Di(yf,$)),fe=[],Z=l.legend=Re({},bf,e.legend),V=l.cursor=Re({},Ef,{drag:{y:o==2}},
e.cursor),Le=Z.show,Ge=V.show,be=Z.markers;Z.idxs=fe,be.width=ee(be.width),be.dash=ee(be.dash),be.stroke=ee(be.stroke),be.
fill=ee(be.fill);let ae,kt,ot,ke=[],Dt=[],Bt,ht=!1,Qt={};if(Z.live){let r=S[1]?S[1].values:null;ht=r!=null,Bt=ht?r(l,1,0):
{_:0};for(let i in Bt)Qt[i]=Er}if(Le)if(ae=Lt("table",ku,m),ot=Lt("tbody",null,ae),Z.mount(l,ae),ht){kt=Lt("thead",null,
ae,ot);let r=Lt("tr",null,kt);Lt("th",null,r);for(var Rn in Bt)Lt("th",ai,r).textContent=Rn}else pt(ae,Tu),Z.live&&pt(ae,
xu);let Ln={show:!0},pl={show:!1};function Dl(r,i){if(i==0&&(ht||!Z.live||o==2))return sl;let f=[],p=Lt("tr",Mu,ot,ot.childNodes[i]);
pt(p,r.class),r.show||pt(p,kn);let _=Lt("th",null,p);if(be.show){let k=bt(Eu,_);if(i>0){let T=be.width(l,i);T&&(k.style.
border=T+"px "+be.dash(l,i)+" "+be.stroke(l,i)),k.style.background=be.fill(l,i)}}let v=bt(ai,_);r.label instanceof HTMLElement?
v.appendChild(r.label):v.textContent=r.label,i>0&&(be.show||(v.style.color=r.width>0?be.stroke(l,i):be.fill(l,i)),je("cl\\
ick",_,k=>{if(V._lock)return;mn(k);let T=S.indexOf(r);if((k.ctrlKey||k.metaKey)!=Z.isolate){let A=S.some((L,O)=>O>0&&O!=
T&&L.show);S.forEach((L,O)=>{O>0&&Ft(O,A?O==T?Ln:pl:Ln,!0,Ee.setSeries)})}else Ft(T,{show:!r.show},!0,Ee.setSeries)},!1),
On&&je(pi,_,k=>{V._lock||(mn(k),Ft(S.indexOf(r),jn,!0,Ee.setSeries))},!1));for(var b in Bt){let k=Lt("td",Au,p);k.textContent=
"--",f.push(k)}return[p,f]}let cn=new Map;function je(r,i,f,p=!0){let _=cn.get(i)||{},v=V.bind[r](l,i,f,p);v&&(xn(r,i,_[r]=
v),cn.set(i,_))}function Pn(r,i,f){let p=cn.get(i)||{};for(let _ in p)(r==null||_==r)&&(vr(_,i,p[_]),delete p[_]);r==null&&
cn.delete(i)}let Gt=0,un=0,Y=0,C=0,he=0,Pe=0,Cn=he,fn=Pe,Ot=Y,pn=C,rt=0,_t=0,et=0,xt=0;l.bbox={};let ko=!1,Ol=!1,Dn=!1,dn=!1,
Nl=!1,gt=!1;function xo(r,i,f){(f||r!=l.width||i!=l.height)&&zr(r,i),In(!1),Dn=!0,Ol=!0,$n()}function zr(r,i){l.width=Gt=
Y=r,l.height=un=C=i,he=Pe=0,Ja(),Qa();let f=l.bbox;rt=f.left=bn(he*ie,.5),_t=f.top=bn(Pe*ie,.5),et=f.width=bn(Y*ie,.5),xt=
f.height=bn(C*ie,.5)}let qa=3;function Ka(){let r=!1,i=0;for(;!r;){i++;let f=sc(i),p=ic(i);r=i==qa||f&&p,r||(zr(l.width,
l.height),Ol=!0)}}function Ya({width:r,height:i}){xo(r,i)}l.setSize=Ya;function Ja(){let r=!1,i=!1,f=!1,p=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:k}=_,T=b%2,A=_.label!=null?_.labelSize:0,L=k+A;L>0&&(T?(Y-=L,b==3?(he+=L,p=!0):f=!0):
(C-=L,b==0?(Pe+=L,r=!0):i=!0))}}),hn[0]=r,hn[1]=f,hn[2]=i,hn[3]=p,Y-=Zt[1]+Zt[3],he+=Zt[3],C-=Zt[2]+Zt[0],Pe+=Zt[0]}function Qa(){
let r=he+Y,i=Pe+C,f=he,p=Pe;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return i+=b,i-b;case 3:return f-=b,f+
b;case 0:return p-=b,p+b}}F.forEach((v,b)=>{if(v.show&&v._show){let k=v.side;v._pos=_(k,v._size),v.label!=null&&(v._lpos=
_(k,v.labelSize))}})}if(V.dataIdx==null){let r=V.hover,i=r.skip=new Set(r.skip??[]);i.add(void 0);let f=r.prox=ee(r.prox),
p=r.bias??=0;V.dataIdx=(_,v,b,k)=>{if(v==0)return b;let T=b,A=f(_,v,b,k)??de,L=A>=0&&A<de,O=M.ori==0?Y:C,q=V.left,se=t[0],
oe=t[v];if(i.has(oe[b])){T=null;let X=null,U=null,I;if(p==0||p==-1)for(I=b;X==null&&I-- >0;)i.has(oe[I])||(X=I);if(p==0||
p==1)for(I=b;U==null&&I++<oe.length;)i.has(oe[I])||(U=I);if(X!=null||U!=null)if(L){let ye=X==null?-1/0:H(se[X],M,O,0),xe=U==
null?1/0:H(se[U],M,O,0),Ie=q-ye,pe=xe-q;Ie<=pe?Ie<=A&&(T=X):pe<=A&&(T=U)}else T=U==null?X:X==null?U:b-X<=U-b?X:U}else L&&
De(q-H(se[b],M,O,0))>A&&(T=null);return T}}let mn=r=>{V.event=r};V.idxs=fe,V._lock=!1;let Be=V.points;Be.show=ee(Be.show),
Be.size=ee(Be.size),Be.stroke=ee(Be.stroke),Be.width=ee(Be.width),Be.fill=ee(Be.fill);let Nt=l.focus=Re({},e.focus||{alpha:.3},
V.focus),On=Nt.prox>=0,Nn=On&&Be.one,yt=[],Fn=[],Hn=[];function Ur(r,i){let f=Be.show(l,i);if(f instanceof HTMLElement)return pt(
f,Su),pt(f,r.class),Ut(f,-10,-10,Y,C),x.insertBefore(f,yt[i]),f}function Br(r,i){if(o==1||i>0){let f=o==1&&E[r.scale].time,
p=r.value;r.value=f?Ei(p)?Oi(te,Di(p,$)):p||le:p||Hf,r.label=r.label||(f?Rf:Af)}if(Nn||i>0){r.width=r.width==null?1:r.width,
r.paths=r.paths||Qf||$u,r.fillTo=ee(r.fillTo||zf),r.pxAlign=+re(r.pxAlign,P),r.pxRound=Ui(r.pxAlign),r.stroke=ee(r.stroke||
null),r.fill=ee(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=Vf(Ze(1,r.width),1),p=r.points=Re({},{size:f,
width:Ze(1,f*.2),stroke:r.stroke,space:f*2,paths:Zf,_stroke:null,_fill:null},r.points);p.show=ee(p.show),p.filter=ee(p.filter),
p.fill=ee(p.fill),p.stroke=ee(p.stroke),p.paths=ee(p.paths),p.pxAlign=r.pxAlign}if(Le){let f=Dl(r,i);ke.splice(i,0,f[0]),
Dt.splice(i,0,f[1]),Z.values.push(null)}if(Ge){fe.splice(i,0,null);let f=null;Nn?i==0&&(f=Ur(r,i)):i>0&&(f=Ur(r,i)),yt.splice(
i,0,f),Fn.splice(i,0,0),Hn.splice(i,0,0)}Ve("addSeries",i)}function Za(r,i){i=i??S.length,r=o==1?Tr(r,i,Fi,Wi):Tr(r,i,{},
$i),S.splice(i,0,r),Br(S[i],i)}l.addSeries=Za;function Xa(r){if(S.splice(r,1),Le){Z.values.splice(r,1),Dt.splice(r,1);let i=ke.
splice(r,1)[0];Pn(null,i.firstChild),i.remove()}Ge&&(fe.splice(r,1),yt.splice(r,1)[0].remove(),Fn.splice(r,1),Hn.splice(
r,1)),Ve("delSeries",r)}l.delSeries=Xa;let hn=[!1,!1,!1,!1];function ec(r,i){if(r._show=r.show,r.show){let f=r.side%2,p=E[r.
scale];p==null&&(r.scale=f?S[1].scale:R,p=E[r.scale]);let _=p.time;r.size=ee(r.size),r.space=ee(r.space),r.rotate=ee(r.rotate),
sn(r.incrs)&&r.incrs.forEach(b=>{!an.has(b)&&an.set(b,na(b))}),r.incrs=ee(r.incrs||(p.distr==2?cf:_?N==1?ff:mf:Sn)),r.splits=
ee(r.splits||(_&&p.distr==1?Xe:p.distr==3?br:p.distr==4?Cf:Pf)),r.stroke=ee(r.stroke),r.grid.stroke=ee(r.grid.stroke),r.
ticks.stroke=ee(r.ticks.stroke),r.border.stroke=ee(r.border.stroke);let v=r.values;r.values=sn(v)&&!sn(v[0])?ee(v):_?sn(
v)?Ci(te,Pi(v,$)):Ei(v)?gf(te,v):v||we:v||Lf,r.filter=ee(r.filter||(p.distr>=3&&p.log==10?Nf:p.distr==3&&p.log==2?Ff:ea)),
r.font=qi(r.font),r.labelFont=qi(r.labelFont),r._size=r.size(l,null,i,0),r._space=r._rotate=r._incrs=r._found=r._splits=
r._values=null,r._size>0&&(hn[i]=!0,r._el=bt(yu,d))}}function dl(r,i,f,p){let[_,v,b,k]=f,T=i%2,A=0;return T==0&&(k||v)&&
(A=i==0&&!_||i==2&&!b?Ce(Ni.size/3):0),T==1&&(_||b)&&(A=i==1&&!v||i==3&&!k?Ce(Vi.size/2):0),A}let Gr=l.padding=(e.padding||
[dl,dl,dl,dl]).map(r=>ee(re(r,dl))),Zt=l._padding=Gr.map((r,i)=>r(l,i,hn,0)),$e,Oe=null,Ne=null,Fl=o==1?S[0].idxs:null,Tt=null,
ml=!1;function jr(r,i){if(t=r??[],l.data=l._data=t,o==2){$e=0;for(let f=1;f<S.length;f++)$e+=t[f][0].length}else{t.length==
0&&(l.data=l._data=t=[[]]),Tt=t[0],$e=Tt.length;let f=t;if(Q==2){f=t.slice();let p=f[0]=Array($e);for(let _=0;_<$e;_++)p[_]=
_}l._data=t=f}if(In(!0),Ve("setData"),Q==2&&(Dn=!0),i!==!1){let f=M;f.auto(l,ml)?To():en(R,f.min,f.max),dn=dn||V.left>=0,
gt=!0,$n()}}l.setData=jr;function To(){ml=!0;let r,i;o==1&&($e>0?(Oe=Fl[0]=0,Ne=Fl[1]=$e-1,r=t[0][Oe],i=t[0][Ne],Q==2?(r=
Oe,i=Ne):r==i&&(Q==3?[r,i]=ho(r,r,M.log,!1):Q==4?[r,i]=Rr(r,r,M.log,!1):M.time?i=r+Ce(86400/N):[r,i]=fo(r,i,Lr,!0))):(Oe=
Fl[0]=r=null,Ne=Fl[1]=i=null)),en(R,r,i)}let Hl,Vn,Mo,Eo,Ao,Ro,Lo,Po,Co,tt;function qr(r,i,f,p,_,v){r??=ui,f??=Cr,p??="b\\
utt",_??=ui,v??="round",r!=Hl&&(g.strokeStyle=Hl=r),_!=Vn&&(g.fillStyle=Vn=_),i!=Mo&&(g.lineWidth=Mo=i),v!=Ao&&(g.lineJoin=
Ao=v),p!=Ro&&(g.lineCap=Ro=p),f!=Eo&&g.setLineDash(Eo=f)}function Kr(r,i,f,p){i!=Vn&&(g.fillStyle=Vn=i),r!=Lo&&(g.font=Lo=
r),f!=Po&&(g.textAlign=Po=f),p!=Co&&(g.textBaseline=Co=p)}function Do(r,i,f,p,_=0){if(p.length>0&&r.auto(l,ml)&&(i==null||
i.min==null)){let v=re(Oe,0),b=re(Ne,p.length-1),k=f.min==null?Ou(p,v,b,_,r.distr==3):[f.min,f.max];r.min=Ct(r.min,f.min=
k[0]),r.max=Ze(r.max,f.max=k[1])}}let Yr={min:null,max:null};function tc(){for(let p in E){let _=E[p];z[p]==null&&(_.min==
null||z[R]!=null&&_.auto(l,ml))&&(z[p]=Yr)}for(let p in E){let _=E[p];z[p]==null&&_.from!=null&&z[_.from]!=null&&(z[p]=Yr)}
z[R]!=null&&In(!0);let r={};for(let p in z){let _=z[p];if(_!=null){let v=r[p]=il(E[p],Uu);if(_.min!=null)Re(v,_);else if(p!=
R||o==2)if($e==0&&v.from==null){let b=v.range(l,null,null,p);v.min=b[0],v.max=b[1]}else v.min=de,v.max=-de}}if($e>0){S.forEach(
(p,_)=>{if(o==1){let v=p.scale,b=z[v];if(b==null)return;let k=r[v];if(_==0){let T=k.range(l,k.min,k.max,v);k.min=T[0],k.
max=T[1],Oe=Pt(k.min,t[0]),Ne=Pt(k.max,t[0]),Ne-Oe>1&&(t[0][Oe]<k.min&&Oe++,t[0][Ne]>k.max&&Ne--),p.min=Tt[Oe],p.max=Tt[Ne]}else
p.show&&p.auto&&Do(k,b,p,t[_],p.sorted);p.idxs[0]=Oe,p.idxs[1]=Ne}else if(_>0&&p.show&&p.auto){let[v,b]=p.facets,k=v.scale,
T=b.scale,[A,L]=t[_],O=r[k],q=r[T];O!=null&&Do(O,z[k],v,A,v.sorted),q!=null&&Do(q,z[T],b,L,b.sorted),p.min=b.min,p.max=b.
max}});for(let p in r){let _=r[p],v=z[p];if(_.from==null&&(v==null||v.min==null)){let b=_.range(l,_.min==de?null:_.min,_.
max==-de?null:_.max,p);_.min=b[0],_.max=b[1]}}}for(let p in r){let _=r[p];if(_.from!=null){let v=r[_.from];if(v.min==null)
_.min=_.max=null;else{let b=_.range(l,v.min,v.max,p);_.min=b[0],_.max=b[1]}}}let i={},f=!1;for(let p in r){let _=r[p],v=E[p];
if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Kt(v.min):b==4?pr(v.min,v.asinh):b==100?
v.fwd(v.min):v.min,v._max=b==3?Kt(v.max):b==4?pr(v.max,v.asinh):b==100?v.fwd(v.max):v.max,i[p]=f=!0}}if(f){S.forEach((p,_)=>{
o==2?_>0&&i.y&&(p._paths=null):i[p.scale]&&(p._paths=null)});for(let p in i)Dn=!0,Ve("setScale",p);Ge&&V.left>=0&&(dn=gt=
!0)}for(let p in z)z[p]=null}function nc(r){let i=wr(Oe-1,0,$e-1),f=wr(Ne+1,0,$e-1);for(;r[i]==null&&i>0;)i--;for(;r[f]==
null&&f<$e-1;)f++;return[i,f]}function lc(){if($e>0){let r=S.some(i=>i._focus)&&tt!=Nt.alpha;r&&(g.globalAlpha=tt=Nt.alpha),
S.forEach((i,f)=>{if(f>0&&i.show&&(Jr(f,!1),Jr(f,!0),i._paths==null)){let p=tt;tt!=i.alpha&&(g.globalAlpha=tt=i.alpha);let _=o==
2?[0,t[f][0].length-1]:nc(t[f]);i._paths=i.paths(l,f,_[0],_[1]),tt!=p&&(g.globalAlpha=tt=p)}}),S.forEach((i,f)=>{if(f>0&&
i.show){let p=tt;tt!=i.alpha&&(g.globalAlpha=tt=i.alpha),i._paths!=null&&Qr(f,!1);{let _=i._paths!=null?i._paths.gaps:null,
v=i.points.show(l,f,Oe,Ne,_),b=i.points.filter(l,f,v,_);(v||b)&&(i.points._paths=i.points.paths(l,f,Oe,Ne,b),Qr(f,!0))}tt!=
p&&(g.globalAlpha=tt=p),Ve("drawSeries",f)}}),r&&(g.globalAlpha=tt=1)}}function Jr(r,i){let f=i?S[r].points:S[r];f._stroke=
f.stroke(l,r),f._fill=f.fill(l,r)}function Qr(r,i){let f=i?S[r].points:S[r],{stroke:p,fill:_,clip:v,flags:b,_stroke:k=f.
_stroke,_fill:T=f._fill,_width:A=f.width}=f._paths;A=me(A*ie,3);let L=null,O=A%2/2;i&&T==null&&(T=A>0?"#fff":k);let q=f.
pxAlign==1&&O>0;if(q&&g.translate(O,O),!i){let se=rt-A/2,oe=_t-A/2,X=et+A,U=xt+A;L=new Path2D,L.rect(se,oe,X,U)}i?Oo(k,A,
f.dash,f.cap,T,p,_,b,v):oc(r,k,A,f.dash,f.cap,T,p,_,b,L,v),q&&g.translate(-O,-O)}function oc(r,i,f,p,_,v,b,k,T,A,L){let O=!1;
T!=0&&B.forEach((q,se)=>{if(q.series[0]==r){let oe=S[q.series[1]],X=t[q.series[1]],U=(oe._paths||Ll).band;sn(U)&&(U=q.dir==
1?U[0]:U[1]);let I,ye=null;oe.show&&U&&Fu(X,Oe,Ne)?(ye=q.fill(l,se)||v,I=oe._paths.clip):U=null,Oo(i,f,p,_,ye,b,k,T,A,L,
I,U),O=!0}}),O||Oo(i,f,p,_,v,b,k,T,A,L)}let Zr=al|kr;function Oo(r,i,f,p,_,v,b,k,T,A,L,O){qr(r,i,f,p,_),(T||A||O)&&(g.save(),
T&&g.clip(T),A&&g.clip(A)),O?(k&Zr)==Zr?(g.clip(O),L&&g.clip(L),Il(_,b),Vl(r,v,i)):k&kr?(Il(_,b),g.clip(O),Vl(r,v,i)):k&
al&&(g.save(),g.clip(O),L&&g.clip(L),Il(_,b),g.restore(),Vl(r,v,i)):(Il(_,b),Vl(r,v,i)),(T||A||O)&&g.restore()}function Vl(r,i,f){
f>0&&(i instanceof Map?i.forEach((p,_)=>{g.strokeStyle=Hl=_,g.stroke(p)}):i!=null&&r&&g.stroke(i))}function Il(r,i){i instanceof
Map?i.forEach((f,p)=>{g.fillStyle=Vn=p,g.fill(f)}):i!=null&&r&&g.fill(i)}function rc(r,i,f,p){let _=F[r],v;if(p<=0)v=[0,
0];else{let b=_._space=_.space(l,r,i,f,p),k=_._incrs=_.incrs(l,r,i,f,p,b);v=op(i,f,k,p,b)}return _._found=v}function No(r,i,f,p,_,v,b,k,T,A){
let L=b%2/2;P==1&&g.translate(L,L),qr(k,b,T,A,k),g.beginPath();let O,q,se,oe,X=_+(p==0||p==3?-v:v);f==0?(q=_,oe=X):(O=_,
se=X);for(let U=0;U<r.length;U++)i[U]!=null&&(f==0?O=se=r[U]:q=oe=r[U],g.moveTo(O,q),g.lineTo(se,oe));g.stroke(),P==1&&g.
translate(-L,-L)}function sc(r){let i=!0;return F.forEach((f,p)=>{if(!f.show)return;let _=E[f.scale];if(_.min==null){f._show&&
(i=!1,f._show=!1,In(!1));return}else f._show||(i=!1,f._show=!0,In(!1));let v=f.side,b=v%2,{min:k,max:T}=_,[A,L]=rc(p,k,T,
b==0?Y:C);if(L==0)return;let O=_.distr==2,q=f._splits=f.splits(l,p,k,T,A,L,O),se=_.distr==2?q.map(I=>Tt[I]):q,oe=_.distr==
2?Tt[q[1]]-Tt[q[0]]:A,X=f._values=f.values(l,f.filter(l,se,p,L,oe),p,L,oe);f._rotate=v==2?f.rotate(l,X,p,L):0;let U=f._size;
f._size=St(f.size(l,X,p,r)),U!=null&&f._size!=U&&(i=!1)}),i}function ic(r){let i=!0;return Gr.forEach((f,p)=>{let _=f(l,
p,hn,r);_!=Zt[p]&&(i=!1),Zt[p]=_}),i}function ac(){for(let r=0;r<F.length;r++){let i=F[r];if(!i.show||!i._show)continue;
let f=i.side,p=f%2,_,v,b=i.stroke(l,r),k=f==0||f==3?-1:1,[T,A]=i._found;if(i.label!=null){let Ke=i.labelGap*k,at=Ce((i._lpos+
Ke)*ie);Kr(i.labelFont[0],b,"center",f==2?"top":ci),g.save(),p==1?(_=v=0,g.translate(at,Ce(_t+xt/2)),g.rotate((f==3?-co:
co)/2)):(_=Ce(rt+et/2),v=at);let yn=Zi(i.label)?i.label(l,r,T,A):i.label;g.fillText(yn,_,v),g.restore()}if(A==0)continue;
let L=E[i.scale],O=p==0?et:xt,q=p==0?rt:_t,se=i._splits,oe=L.distr==2?se.map(Ke=>Tt[Ke]):se,X=L.distr==2?Tt[se[1]]-Tt[se[0]]:
T,U=i.ticks,I=i.border,ye=U.show?U.size:0,xe=Ce(ye*ie),Ie=Ce((i.alignTo==2?i._size-ye-i.gap:i.gap)*ie),pe=i._rotate*-co/
180,Te=D(i._pos*ie),st=(xe+Ie)*k,qe=Te+st;v=p==0?qe:0,_=p==1?qe:0;let vt=i.font[0],Mt=i.align==1?nl:i.align==2?cr:pe>0?nl:
pe<0?cr:p==0?"center":f==3?cr:nl,Vt=pe||p==1?"middle":f==2?"top":ci;Kr(vt,b,Mt,Vt);let it=i.font[1]*i.lineGap,wt=se.map(
Ke=>D(c(Ke,L,O,q))),Et=i._values;for(let Ke=0;Ke<Et.length;Ke++){let at=Et[Ke];if(at!=null){p==0?_=wt[Ke]:v=wt[Ke],at=""+
at;let yn=at.indexOf(\`
\`)==-1?[at]:at.split(/\\n/gm);for(let Ye=0;Ye<yn.length;Ye++){let gs=yn[Ye];pe?(g.save(),g.translate(_,v+Ye*it),g.rotate(
pe),g.fillText(gs,0,0),g.restore()):g.fillText(gs,_,v+Ye*it)}}}U.show&&No(wt,U.filter(l,oe,r,A,X),p,f,Te,xe,me(U.width*ie,
3),U.stroke(l,r),U.dash,U.cap);let It=i.grid;It.show&&No(wt,It.filter(l,oe,r,A,X),p,p==0?2:1,p==0?_t:rt,p==0?xt:et,me(It.
width*ie,3),It.stroke(l,r),It.dash,It.cap),I.show&&No([Te],[1],p==0?1:0,p==0?1:2,p==1?_t:rt,p==1?xt:et,me(I.width*ie,3),
I.stroke(l,r),I.dash,I.cap)}Ve("drawAxes")}function In(r){S.forEach((i,f)=>{f>0&&(i._paths=null,r&&(o==1?(i.min=null,i.max=
null):i.facets.forEach(p=>{p.min=null,p.max=null})))})}let $l=!1,Fo=!1,hl=[];function cc(){Fo=!1;for(let r=0;r<hl.length;r++)
Ve(...hl[r]);hl.length=0}function $n(){$l||(Ju(Xr),$l=!0)}function uc(r,i=!1){$l=!0,Fo=i,r(l),Xr(),i&&hl.length>0&&queueMicrotask(
cc)}l.batch=uc;function Xr(){if(ko&&(tc(),ko=!1),Dn&&(Ka(),Dn=!1),Ol){if(ve(w,nl,he),ve(w,"top",Pe),ve(w,Ml,Y),ve(w,El,C),
ve(x,nl,he),ve(x,"top",Pe),ve(x,Ml,Y),ve(x,El,C),ve(d,Ml,Gt),ve(d,El,un),y.width=Ce(Gt*ie),y.height=Ce(un*ie),F.forEach(
({_el:r,_show:i,_size:f,_pos:p,side:_})=>{if(r!=null)if(i){let v=_===3||_===0?f:0,b=_%2==1;ve(r,b?"left":"top",p-v),ve(r,
b?"width":"height",f),ve(r,b?"top":"left",b?Pe:he),ve(r,b?"height":"width",b?C:Y),yr(r,kn)}else pt(r,kn)}),Hl=Vn=Mo=Ao=Ro=
Lo=Po=Co=Eo=null,tt=1,yl(!0),he!=Cn||Pe!=fn||Y!=Ot||C!=pn){In(!1);let r=Y/Ot,i=C/pn;if(Ge&&!dn&&V.left>=0){V.left*=r,V.top*=
i,Wn&&Ut(Wn,Ce(V.left),0,Y,C),zn&&Ut(zn,0,Ce(V.top),Y,C);for(let f=0;f<yt.length;f++){let p=yt[f];p!=null&&(Fn[f]*=r,Hn[f]*=
i,Ut(p,St(Fn[f]),St(Hn[f]),Y,C))}}if(ge.show&&!Nl&&ge.left>=0&&ge.width>0){ge.left*=r,ge.width*=r,ge.top*=i,ge.height*=i;
for(let f in zo)ve(Gn,f,ge[f])}Cn=he,fn=Pe,Ot=Y,pn=C}Ve("setSize"),Ol=!1}Gt>0&&un>0&&(g.clearRect(0,0,y.width,y.height),
Ve("drawClear"),G.forEach(r=>r()),Ve("draw")),ge.show&&Nl&&(Wl(ge),Nl=!1),Ge&&dn&&(gn(null,!0,!1),dn=!1),Z.show&&Z.live&&
gt&&($o(),gt=!1),h||(h=!0,l.status=1,Ve("ready")),ml=!1,$l=!1}l.redraw=(r,i)=>{Dn=i||!1,r!==!1?en(R,M.min,M.max):$n()};function Ho(r,i){
let f=E[r];if(f.from==null){if($e==0){let p=f.range(l,i.min,i.max,r);i.min=p[0],i.max=p[1]}if(i.min>i.max){let p=i.min;i.
min=i.max,i.max=p}if($e>1&&i.min!=null&&i.max!=null&&i.max-i.min<1e-16)return;r==R&&f.distr==2&&$e>0&&(i.min=Pt(i.min,t[0]),
i.max=Pt(i.max,t[0]),i.min==i.max&&i.max++),z[r]=i,ko=!0,$n()}}l.setScale=Ho;let Vo,Io,Wn,zn,es,ts,Un,Bn,ns,ls,_e,Se,Xt=!1,
We=V.drag,Fe=We.x,He=We.y;Ge&&(V.x&&(Vo=bt(wu,x)),V.y&&(Io=bt(bu,x)),M.ori==0?(Wn=Vo,zn=Io):(Wn=Io,zn=Vo),_e=V.left,Se=V.
top);let ge=l.select=Re({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Gn=ge.show?bt(vu,ge.over?x:w):null;function Wl(r,i){
if(ge.show){for(let f in r)ge[f]=r[f],f in zo&&ve(Gn,f,r[f]);i!==!1&&Ve("setSelect")}}l.setSelect=Wl;function fc(r){if(S[r].
show)Le&&yr(ke[r],kn);else if(Le&&pt(ke[r],kn),Ge){let f=Nn?yt[0]:yt[r];f!=null&&Ut(f,-10,-10,Y,C)}}function en(r,i,f){Ho(
r,{min:i,max:f})}function Ft(r,i,f,p){i.focus!=null&&_c(r),i.show!=null&&S.forEach((_,v)=>{v>0&&(r==v||r==null)&&(_.show=
i.show,fc(v),o==2?(en(_.facets[0].scale,null,null),en(_.facets[1].scale,null,null)):en(_.scale,null,null),$n())}),f!==!1&&
Ve("setSeries",r,i),p&&vl("setSeries",l,r,i)}l.setSeries=Ft;function pc(r,i){Re(B[r],i)}function dc(r,i){r.fill=ee(r.fill||
null),r.dir=re(r.dir,-1),i=i??B.length,B.splice(i,0,r)}function mc(r){r==null?B.length=0:B.splice(r,1)}l.addBand=dc,l.setBand=
pc,l.delBand=mc;function hc(r,i){S[r].alpha=i,Ge&&yt[r]!=null&&(yt[r].style.opacity=i),Le&&ke[r]&&(ke[r].style.opacity=i)}
let jt,tn,_n,jn={focus:!0};function _c(r){if(r!=_n){let i=r==null,f=Nt.alpha!=1;S.forEach((p,_)=>{if(o==1||_>0){let v=i||
_==0||_==r;p._focus=i?null:v,f&&hc(_,v?1:Nt.alpha)}}),_n=r,f&&$n()}}Le&&On&&je(di,ae,r=>{V._lock||(mn(r),_n!=null&&Ft(null,
jn,!0,Ee.setSeries))});function Ht(r,i,f){let p=E[i];f&&(r=r/ie-(p.ori==1?Pe:he));let _=Y;p.ori==1&&(_=C,r=_-r),p.dir==-1&&
(r=_-r);let v=p._min,b=p._max,k=r/_,T=v+(b-v)*k,A=p.distr;return A==3?rl(10,T):A==4?Vu(T,p.asinh):A==100?p.bwd(T):T}function gc(r,i){
let f=Ht(r,R,i);return Pt(f,t[0],Oe,Ne)}l.valToIdx=r=>Pt(r,t[0]),l.posToIdx=gc,l.posToVal=Ht,l.valToPos=(r,i,f)=>E[i].ori==
0?s(r,E[i],f?et:Y,f?rt:0):a(r,E[i],f?xt:C,f?_t:0),l.setCursor=(r,i,f)=>{_e=r.left,Se=r.top,gn(null,i,f)};function os(r,i){
ve(Gn,nl,ge.left=r),ve(Gn,Ml,ge.width=i)}function rs(r,i){ve(Gn,"top",ge.top=r),ve(Gn,El,ge.height=i)}let _l=M.ori==0?os:
rs,gl=M.ori==1?os:rs;function yc(){if(Le&&Z.live)for(let r=o==2?1:0;r<S.length;r++){if(r==0&&ht)continue;let i=Z.values[r],
f=0;for(let p in i)Dt[r][f++].firstChild.nodeValue=i[p]}}function $o(r,i){if(r!=null&&(r.idxs?r.idxs.forEach((f,p)=>{fe[p]=
f}):zu(r.idx)||fe.fill(r.idx),Z.idx=fe[0]),Le&&Z.live){for(let f=0;f<S.length;f++)(f>0||o==1&&!ht)&&vc(f,fe[f]);yc()}gt=
!1,i!==!1&&Ve("setLegend")}l.setLegend=$o;function vc(r,i){let f=S[r],p=r==0&&Q==2?Tt:t[r],_;ht?_=f.values(l,r,i)??Qt:(_=
f.value(l,i==null?null:p[i],r,i),_=_==null?Qt:{_}),Z.values[r]=_}function gn(r,i,f){ns=_e,ls=Se,[_e,Se]=V.move(l,_e,Se),
V.left=_e,V.top=Se,Ge&&(Wn&&Ut(Wn,Ce(_e),0,Y,C),zn&&Ut(zn,0,Ce(Se),Y,C));let p,_=Oe>Ne;jt=de,tn=null;let v=M.ori==0?Y:C,
b=M.ori==1?Y:C;if(_e<0||$e==0||_){p=V.idx=null;for(let k=0;k<S.length;k++){let T=yt[k];T!=null&&Ut(T,-10,-10,Y,C)}On&&Ft(
null,jn,!0,r==null&&Ee.setSeries),Z.live&&(fe.fill(p),gt=!0)}else{let k,T,A;o==1&&(k=M.ori==0?_e:Se,T=Ht(k,R),p=V.idx=Pt(
T,t[0],Oe,Ne),A=H(t[0][p],M,v,0));let L=-10,O=-10,q=0,se=0,oe=!0,X="",U="";for(let I=o==2?1:0;I<S.length;I++){let ye=S[I],
xe=fe[I],Ie=xe==null?null:o==1?t[I][xe]:t[I][1][xe],pe=V.dataIdx(l,I,p,T),Te=pe==null?null:o==1?t[I][pe]:t[I][1][pe];if(gt=
gt||Te!=Ie||pe!=xe,fe[I]=pe,I>0&&ye.show){let st=pe==null?-10:pe==p?A:H(o==1?t[0][pe]:t[I][0][pe],M,v,0),qe=Te==null?-10:
j(Te,o==1?E[ye.scale]:E[ye.facets[1].scale],b,0);if(On&&Te!=null){let vt=M.ori==1?_e:Se,Mt=De(Nt.dist(l,I,pe,qe,vt));if(Mt<
jt){let Vt=Nt.bias;if(Vt!=0){let it=Ht(vt,ye.scale),wt=Te>=0?1:-1,Et=it>=0?1:-1;Et==wt&&(Et==1?Vt==1?Te>=it:Te<=it:Vt==1?
Te<=it:Te>=it)&&(jt=Mt,tn=I)}else jt=Mt,tn=I}}if(gt||Nn){let vt,Mt;M.ori==0?(vt=st,Mt=qe):(vt=qe,Mt=st);let Vt,it,wt,Et,
It,Ke,at=!0,yn=Be.bbox;if(yn!=null){at=!1;let Ye=yn(l,I);wt=Ye.left,Et=Ye.top,Vt=Ye.width,it=Ye.height}else wt=vt,Et=Mt,
Vt=it=Be.size(l,I);if(Ke=Be.fill(l,I),It=Be.stroke(l,I),Nn)I==tn&&jt<=Nt.prox&&(L=wt,O=Et,q=Vt,se=it,oe=at,X=Ke,U=It);else{
let Ye=yt[I];Ye!=null&&(Fn[I]=wt,Hn[I]=Et,wi(Ye,Vt,it,at),yi(Ye,Ke,It),Ut(Ye,St(wt),St(Et),Y,C))}}}}if(Nn){let I=Nt.prox,
ye=_n==null?jt<=I:jt>I||tn!=_n;if(gt||ye){let xe=yt[0];xe!=null&&(Fn[0]=L,Hn[0]=O,wi(xe,q,se,oe),yi(xe,X,U),Ut(xe,St(L),
St(O),Y,C))}}}if(ge.show&&Xt)if(r!=null){let[k,T]=Ee.scales,[A,L]=Ee.match,[O,q]=r.cursor.sync.scales,se=r.cursor.drag;if(Fe=
se._x,He=se._y,Fe||He){let{left:oe,top:X,width:U,height:I}=r.select,ye=r.scales[O].ori,xe=r.posToVal,Ie,pe,Te,st,qe,vt=k!=
null&&A(k,O),Mt=T!=null&&L(T,q);vt&&Fe?(ye==0?(Ie=oe,pe=U):(Ie=X,pe=I),Te=E[k],st=H(xe(Ie,O),Te,v,0),qe=H(xe(Ie+pe,O),Te,
v,0),_l(Ct(st,qe),De(qe-st))):_l(0,v),Mt&&He?(ye==1?(Ie=oe,pe=U):(Ie=X,pe=I),Te=E[T],st=j(xe(Ie,q),Te,b,0),qe=j(xe(Ie+pe,
q),Te,b,0),gl(Ct(st,qe),De(qe-st))):gl(0,b)}else Uo()}else{let k=De(ns-es),T=De(ls-ts);if(M.ori==1){let q=k;k=T,T=q}Fe=We.
x&&k>=We.dist,He=We.y&&T>=We.dist;let A=We.uni;A!=null?Fe&&He&&(Fe=k>=A,He=T>=A,!Fe&&!He&&(T>k?He=!0:Fe=!0)):We.x&&We.y&&
(Fe||He)&&(Fe=He=!0);let L,O;Fe&&(M.ori==0?(L=Un,O=_e):(L=Bn,O=Se),_l(Ct(L,O),De(O-L)),He||gl(0,b)),He&&(M.ori==1?(L=Un,
O=_e):(L=Bn,O=Se),gl(Ct(L,O),De(O-L)),Fe||_l(0,v)),!Fe&&!He&&(_l(0,0),gl(0,0))}if(We._x=Fe,We._y=He,r==null){if(f){if(_s!=
null){let[k,T]=Ee.scales;Ee.values[0]=k!=null?Ht(M.ori==0?_e:Se,k):null,Ee.values[1]=T!=null?Ht(M.ori==1?_e:Se,T):null}vl(
ur,l,_e,Se,Y,C,p)}if(On){let k=f&&Ee.setSeries,T=Nt.prox;_n==null?jt<=T&&Ft(tn,jn,!0,k):jt>T?Ft(null,jn,!0,k):tn!=_n&&Ft(
tn,jn,!0,k)}}gt&&(Z.idx=p,$o()),i!==!1&&Ve("setCursor")}let nn=null;Object.defineProperty(l,"rect",{get(){return nn==null&&
yl(!1),nn}});function yl(r=!1){r?nn=null:(nn=x.getBoundingClientRect(),Ve("syncRect",nn))}function ss(r,i,f,p,_,v,b){V._lock||
Xt&&r!=null&&r.movementX==0&&r.movementY==0||(Wo(r,i,f,p,_,v,b,!1,r!=null),r!=null?gn(null,!0,!0):gn(i,!0,!1))}function Wo(r,i,f,p,_,v,b,k,T){
if(nn==null&&yl(!1),mn(r),r!=null)f=r.clientX-nn.left,p=r.clientY-nn.top;else{if(f<0||p<0){_e=-10,Se=-10;return}let[A,L]=Ee.
scales,O=i.cursor.sync,[q,se]=O.values,[oe,X]=O.scales,[U,I]=Ee.match,ye=i.axes[0].side%2==1,xe=M.ori==0?Y:C,Ie=M.ori==1?
Y:C,pe=ye?v:_,Te=ye?_:v,st=ye?p:f,qe=ye?f:p;if(oe!=null?f=U(A,oe)?c(q,E[A],xe,0):-10:f=xe*(st/pe),X!=null?p=I(L,X)?c(se,
E[L],Ie,0):-10:p=Ie*(qe/Te),M.ori==1){let vt=f;f=p,p=vt}}T&&(i==null||i.cursor.event.type==ur)&&((f<=1||f>=Y-1)&&(f=bn(f,
Y)),(p<=1||p>=C-1)&&(p=bn(p,C))),k?(es=f,ts=p,[Un,Bn]=V.move(l,f,p)):(_e=f,Se=p)}let zo={width:0,height:0,left:0,top:0};
function Uo(){Wl(zo,!1)}let is,as,cs,us;function fs(r,i,f,p,_,v,b){Xt=!0,Fe=He=We._x=We._y=!1,Wo(r,i,f,p,_,v,b,!0,!1),r!=
null&&(je(fr,_r,ps,!1),vl(fi,l,Un,Bn,Y,C,null));let{left:k,top:T,width:A,height:L}=ge;is=k,as=T,cs=A,us=L}function ps(r,i,f,p,_,v,b){
Xt=We._x=We._y=!1,Wo(r,i,f,p,_,v,b,!1,!0);let{left:k,top:T,width:A,height:L}=ge,O=A>0||L>0,q=is!=k||as!=T||cs!=A||us!=L;
if(O&&q&&Wl(ge),We.setScale&&O&&q){let se=k,oe=A,X=T,U=L;if(M.ori==1&&(se=T,oe=L,X=k,U=A),Fe&&en(R,Ht(se,R),Ht(se+oe,R)),
He)for(let I in E){let ye=E[I];I!=R&&ye.from==null&&ye.min!=de&&en(I,Ht(X+U,I),Ht(X,I))}Uo()}else V.lock&&(V._lock=!V._lock,
gn(i,!0,r!=null));r!=null&&(Pn(fr,_r),vl(fr,l,_e,Se,Y,C,null))}function wc(r,i,f,p,_,v,b){if(V._lock)return;mn(r);let k=Xt;
if(Xt){let T=!0,A=!0,L=10,O,q;M.ori==0?(O=Fe,q=He):(O=He,q=Fe),O&&q&&(T=_e<=L||_e>=Y-L,A=Se<=L||Se>=C-L),O&&T&&(_e=_e<Un?
0:Y),q&&A&&(Se=Se<Bn?0:C),gn(null,!0,!0),Xt=!1}_e=-10,Se=-10,fe.fill(null),gn(null,!0,!0),k&&(Xt=k)}function ds(r,i,f,p,_,v,b){
V._lock||(mn(r),To(),Uo(),r!=null&&vl(mi,l,_e,Se,Y,C,null))}function ms(){F.forEach(rp),xo(l.width,l.height,!0)}xn(uo,ol,
ms);let qn={};qn.mousedown=fs,qn.mousemove=ss,qn.mouseup=ps,qn.dblclick=ds,qn.setSeries=(r,i,f,p)=>{let _=Ee.match[2];f=
_(l,i,f),f!=-1&&Ft(f,p,!0,!1)},Ge&&(je(fi,x,fs),je(ur,x,ss),je(pi,x,r=>{mn(r),yl(!1)}),je(di,x,wc),je(mi,x,ds),xr.add(l),
l.syncRect=yl);let zl=l.hooks=e.hooks||{};function Ve(r,i,f){Fo?hl.push([r,i,f]):r in zl&&zl[r].forEach(p=>{p.call(null,
l,i,f)})}(e.plugins||[]).forEach(r=>{for(let i in r.hooks)zl[i]=(zl[i]||[]).concat(r.hooks[i])});let hs=(r,i,f)=>f,Ee=Re(
{key:null,setSeries:!1,filters:{pub:Ti,sub:Ti},scales:[R,S[1]?S[1].scale:null],match:[Mi,Mi,hs],values:[null,null]},V.sync);
Ee.match.length==2&&Ee.match.push(hs),V.sync=Ee;let _s=Ee.key,Bo=Sa(_s);function vl(r,i,f,p,_,v,b){Ee.filters.pub(r,i,f,
p,_,v,b)&&Bo.pub(r,i,f,p,_,v,b)}Bo.sub(l);function bc(r,i,f,p,_,v,b){Ee.filters.sub(r,i,f,p,_,v,b)&&qn[r](null,i,f,p,_,v,
b)}l.pub=bc;function Sc(){Bo.unsub(l),xr.delete(l),cn.clear(),vr(uo,ol,ms),m.remove(),ae?.remove(),Ve("destroy")}l.destroy=
Sc;function Go(){Ve("init",e,t),jr(t||e.data,!1),z[R]?Ho(R,z[R]):To(),Nl=ge.show&&(ge.width>0||ge.height>0),dn=gt=!0,xo(
e.width,e.height)}return S.forEach(Br),F.forEach(ec),n?n instanceof HTMLElement?(n.appendChild(m),Go()):n(l,Go):Go(),l}Ue.
assign=Re;Ue.fmtNum=Pr;Ue.rangeNum=fo;Ue.rangeLog=ho;Ue.rangeAsinh=Rr;Ue.orient=Mn;Ue.pxRatio=ie;Ue.join=Yu;Ue.fmtDate=Dr,
Ue.tzDate=sf;Ue.sync=Sa;{Ue.addGap=Uf,Ue.clipGaps=yo;let e=Ue.paths={points:Aa};e.linear=La,e.stepped=jf,e.bars=qf,e.spline=
Yf}var Na=130,sp=62,ip=1,ap="12px system-ui, sans-serif",$r=e=>getComputedStyle(document.documentElement).getPropertyValue(
e),cp=Array.from({length:50},(e,t)=>2**t),Oa=e=>({font:ap,stroke:()=>$r("--faint"),grid:{stroke:()=>$r("--grid"),width:1},
ticks:{show:!1},values:(t,n)=>n.map(l=>e(l,n[1]-n[0]))}),up=(e,t,n,l)=>({width:n,height:Na,legend:{show:!1},cursor:{sync:{
key:"time"},drag:{x:!1,y:!1},y:!1},scales:{y:{range:(o,s,a)=>[0,Math.max(a??0,ip)*1.1]}},axes:[{...Oa((o,s)=>(s<60?Wt:js)(
o*1e3)),space:80,size:26},{...Oa(t),space:35,size:sp,...t===Yn?{incrs:cp}:{}}],series:[{},...e.map(({color:o,label:s})=>({
label:s,stroke:()=>$r(o),width:1.5,points:{show:!1}}))],hooks:{setCursor:[({cursor:o})=>l(o.idx??null)]}}),fp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:Na}));n.observe(t);let l=matchMedia("(prefers-color-scheme: dark)"),o=()=>e.redraw();
return l.addEventListener("change",o),()=>{n.disconnect(),l.removeEventListener("change",o),e.destroy()}},pp=e=>e.findLast(
t=>t!==null)??null,En=({everyMs:e,format:t,fromMs:n,lines:l,title:o})=>{let s=$t(null),a=$t(),[c,h]=nt(null),m=Us(),y=bl(
()=>[l[0].values.map((d,w)=>(n+w*e)/1e3),...l.map(({values:d})=>[...d])],[n,e,...l.map(({values:g})=>g)]);return ct(()=>{
let g=up(l,t,s.current.clientWidth,h);return a.current=new Ue(g,y,s.current),fp(a.current,s.current)},[]),ct(()=>a.current?.
setData(y),[y]),u("figure",{class:"chart","aria-labelledby":m,children:[u("figcaption",{id:m,children:[u("strong",{children:o}),
l.map(({color:g,label:d,values:w})=>u("span",{class:\`legend \${g.slice(2)}\`,children:[d," ",u("b",{children:t(c===null?pp(
w):w[c])})]},d)),c===null?null:u("time",{children:Wt(n+c*e)})]}),u("div",{ref:s,"aria-hidden":"true"})]})},Cl={width:100,
height:20},Fa=({values:e})=>{let t=e.slice(oo([e])),n=Math.max(.001,...t.map(o=>o??0)),l=t.flatMap((o,s)=>o===null?[]:[\`\${(s/
Math.max(1,t.length-1)*Cl.width).toFixed(1)},\${(Cl.height-1-o/n*(Cl.height-2)).toFixed(1)}\`]);return u("svg",{class:"spa\\
rk",viewBox:\`0 0 \${Cl.width} \${Cl.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:u("polyline",{points:l.
join(" ")})})};var dp=({overview:{everyMs:e,fromMs:t},series:n})=>{let l=oo(Object.values(n));return{times:{everyMs:e,fromMs:t+l*e},series:Xn(
n,o=>o.slice(l))}},So=e=>{let{series:t,times:n}=bl(()=>dp(e),[e.series]);return u("div",{class:"charts",children:[u(En,{
...n,title:"Calls per second",format:ut,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"failed",values:t.errors,
color:"--line-2"}]}),u(En,{...n,title:"Latency",format:Je,lines:[{label:"p50",values:t.p50,color:"--line-1"},{label:"p99",
values:t.p99,color:"--line-2"}]}),u(En,{...n,title:"Event loop",format:Je,lines:[{label:"blocked for",values:t.lag,color:"\\
--line-1"}]}),u(En,{...n,title:"Processes",format:ut,lines:[{label:"running",values:t.processes,color:"--line-1"}]}),u(En,
{...n,title:"Moves per second",format:ut,lines:[{label:"processes",values:t.moves,color:"--line-1"}]}),u(En,{...n,title:"\\
Memory",format:Yn,lines:[{label:"used",values:t.memory,color:"--line-1"}]})]})};var An=({act:e,disabled:t=!1,isDangerous:n=!1,label:l,question:o})=>{let s=$t(null),[a,c]=nt(),[h,m]=nt(!1),y=async()=>{
m(!0);try{await e()}catch(d){c(no(d))}m(!1)};return u(ne,{children:[u("button",{type:"button",disabled:t||h,onClick:()=>{
c(void 0),s.current.showModal()},children:h?\`\${l}…\`:l}),u("dialog",{ref:s,children:u("form",{method:"dialog",children:[
u("p",{children:o}),u("button",{type:"submit",children:"Cancel"})," ",u("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:l})]})}),a===void 0?null:u("p",{class:"error",role:"alert",children:a})]})};var mp=3e3,hp=async e=>{let t=(await(await wn("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:l,stays:o}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(l===0)return;let s=o.map(({detail:a,
name:c})=>\`\${c}: \${a}\`).join("; ");throw new Error(\`\${Qe(l,"process","processes")} could not be moved. \${s}\`)},_p=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?u("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):u("ul",{class:"list",children:[e.map(({name:l,sworm:o,waiting:s})=>u("li",{children:[u(on,{name:l,
sworm:o})," ",u("span",{children:[Qe(s,"message")," waiting"]})]},\`\${o}/\${l}\`)),n.map(({calls:l,mostly:o,ms:s,name:a="",
sworm:c})=>u("li",{children:[u(on,{name:a,sworm:c})," ",u("span",{children:[Je(s)," per call, mostly ",xl[o],"; ",Qe(l,"\\
call")]})]},\`\${c}/\${a}/slow\`))]})},Ha=({id:e,minutes:t,overview:n})=>{let l=lt("nodes",{},mp),o=el(n).find(({node:m})=>m.
node===e);if(o===void 0)return u("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:s,node:a,
status:c}=o,h=a.status!=="alive";return u(ne,{children:[u("section",{"aria-labelledby":"node",children:[u("header",{children:[
u("h2",{id:"node",children:e}),u(rn,{level:s,children:c}),u("span",{children:Qe(a.names,"process","processes")}),u(tl,{minutes:t})]}),
a.isSilent&&!h?u("p",{class:"hint",children:"It does not respond, or runs an earlier release that does not record these \\
values"}):null,u(So,{overview:n,series:a.series})]}),u("section",{"aria-labelledby":"slow-messages",children:[u("h2",{id:"\\
slow-messages",children:"Messages on this node"}),u(ar,{minutes:t,node:e})]}),u("section",{"aria-labelledby":"slow-proce\\
sses",children:[u("h2",{id:"slow-processes",children:"Busiest processes"}),u(Rt,{live:l,children:m=>{let y=m.find(({node:g})=>g===
e);return y===void 0||"error"in y?u("p",{class:"empty",children:y?.error??"The node sends no data"}):u(_p,{...y})}})]}),
u("section",{"aria-labelledby":"maintenance",children:[u("h2",{id:"maintenance",children:"Maintenance"}),u("div",{class:"\\
actions",children:[u(An,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e}\\
 no new processes? Those that it has stay.\`,act:async()=>{await wn(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:h}),
u(An,{label:"Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>hp(
e),disabled:h})]})]})]})};var gp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,show:({node:e})=>u(ft,{...e})},{id:"status",label:"St\\
atus",isText:!0,value:({status:e})=>e,show:({level:e,status:t})=>u(rn,{level:e,children:t})},{id:"calls",label:"Calls/s",
value:({recent:e})=>e.calls,show:({node:e,recent:t})=>u(ne,{children:[u(Fa,{values:e.series.calls})," ",ut(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,show:({recent:e})=>ut(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,show:({recent:e})=>Je(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,
show:({recent:e})=>Je(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,show:({node:e})=>ut(
e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,show:({recent:e})=>Yn(e.memory)}],Va=({minutes:e,
overview:t})=>u(ne,{children:[u("section",{"aria-labelledby":"cluster",children:[u("header",{children:[u("h2",{id:"clust\\
er",children:"Cluster"}),u(tl,{minutes:e})]}),u(So,{overview:t,series:t.cluster})]}),u("section",{"aria-labelledby":"nod\\
es",children:[u("header",{children:[u("h2",{id:"nodes",children:"Nodes"}),u("p",{class:"hint",children:"Typical values o\\
f the last minute"})]}),u(ro,{caption:"Nodes, with typical values of the last minute",columns:gp,rows:el(t),keyOf:({node:n})=>n.
node,empty:"No nodes"})]})]});var yp=2e3,vp={down:"critical",waiting:"warning",moving:"warning"},Jt=({children:e,label:t})=>u("div",{children:[u("dt",
{children:t}),u("dd",{children:e})]}),wp=(e,t=[])=>{let n=new Map;for(let{message:o}of t)n.set(o,(n.get(o)??0)+1);let l=[
...n].map(([o,s])=>s===1?o:\`\${s} × \${o}\`);return t.length<e&&l.push("…"),e===0?"empty":\`\${Qe(e,"message")}: \${l.join(
", ")}\`},bp=({found:e})=>{let{aliases:t=[],aliveSince:n,groups:l=[],holder:o,keptBy:s,mailbox:a,metadata:c,timers:h=[],type:m,
waiting:y}=e;return u("dl",{class:"facts",children:[m===void 0?null:u(Jt,{label:"Type",children:m}),y===void 0?null:u(Jt,
{label:"Mailbox",children:wp(y,a)}),n===void 0?null:u(Jt,{label:"State kept since",children:u(Qn,{ms:n})}),s.length===0?
null:u(Jt,{label:"Copies of its state",children:s.join(", ")}),t.length===0?null:u(Jt,{label:"Other names",children:t.join(
", ")}),l.length===0?null:u(Jt,{label:"Groups",children:l.join(", ")}),h.length===0?null:u(Jt,{label:"Timers",children:h.
map(({atMs:g,everyMs:d,id:w,message:x})=>u("div",{children:[x," ",d===void 0?u(ne,{children:["at ",u(Qn,{ms:g})]}):\`ever\\
y \${Je(d)}\`]},w))}),c==null?null:u(Jt,{label:"Metadata",children:u("pre",{children:JSON.stringify(c,null,2)})}),o===void 0?
null:u(Jt,{label:"Epoch",children:o.epoch})]})},Sp=({name:e,sworm:t,view:n})=>u(Rt,{live:Qs({sworm:t,name:e,view:n}),children:l=>u(
"pre",{children:JSON.stringify(l,null,2)})}),kp=({candidates:e,holder:t,name:n,onDone:l,sworm:o})=>{let s=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(Zn),[a,c]=nt(""),h=s.includes(a)?a:s[0],m=(y,g={})=>async()=>{await wn(y,{body:{sworm:o,name:n,
...g}}),l()};return u("div",{class:"actions",children:[h===void 0?null:u(ne,{children:[u("label",{children:["Move to"," ",
u("select",{value:h,onChange:({currentTarget:{value:y}})=>c(y),children:s.map(y=>u("option",{value:y,children:y},y))})]}),
u(An,{label:"Move",question:\`Move \${n} to \${h}?\`,act:m("move",{node:h})})]}),u(An,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:m("restart")}),u(An,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:m("end"),isDangerous:!0})]})},Ia=({name:e,sworm:t})=>{let[n,l]=nt(0),o=lt("why",{sworm:t,
name:e},yp,n);return u("section",{"aria-labelledby":"process",children:[u("header",{children:[u("h2",{id:"process",children:e}),
u("span",{class:"hint",children:["in ",t]})]}),u(Rt,{live:o,children:s=>u(ne,{children:[u("p",{class:"place",children:[u(
rn,{level:vp[s.status]??"ok",children:s.status})," ",s.holder===void 0?null:u(ne,{children:["on ",u(ft,{node:s.holder.node})]}),
s.status!=="moving"||s.pendingMove===void 0?null:u(ne,{children:[", moves to ",u(ft,{node:s.pendingMove})]})]}),u("p",{children:[
u("strong",{children:"Why there?"})," ",s.why]}),s.holder===void 0?null:u(kp,{...s,name:e,sworm:t,onDone:()=>l(a=>a+1)}),
u("div",{class:"columns",children:[u("div",{children:[u("h3",{children:"What happened to it"}),u("ol",{class:"list timel\\
ine",children:s.history.toReversed().map(({atMs:a,what:c})=>u("li",{children:[u(Qn,{ms:a})," ",u("span",{children:c})]},
\`\${a} \${c}\`))})]}),u("div",{children:[u("h3",{children:"Details"}),u(bp,{found:s})]})]}),s.views?.map(a=>u("div",{children:[
u("h3",{children:["View “",a,"”"]}),u(Sp,{name:e,sworm:t,view:a})]},a))]})})]})};var Wr=5e3,$a=100,xp=1e3,Wa="results",za=()=>[...document.querySelectorAll(\`#\${Wa} a.name\`)],Ua=()=>{let{path:[e],query:t}=At(),
n=$t(null),l=e==="processes";ct(()=>{let a=c=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");c.
key!=="/"||h||c.ctrlKey||c.metaKey||(c.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let o=a=>zt(ze(["processes"],{text:a,sworm:l?t.sworm:void 0}),l),s=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),za()[0]?.focus())};return u("form",{role:"search",onSubmit:a=>{a.preventDefault(),
l&&zt(ze(["processes"],{...t,open:1}),!0)},children:u("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:l?t.text??"":"",onInput:({currentTarget:{value:a}})=>o(a),
onKeyDown:s})})},Tp=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=za(),l=n.indexOf(
document.activeElement)+t;l<0?document.querySelector("[role=search] input").focus():n[l]?.focus()},Mp=({sworm:e,text:t})=>{
let n=lt("stored",{sworm:e,prefix:t,limit:$a},Wr),l=n.data?.names.filter(({isAsleep:o})=>o)??[];return n.error!==void 0?
u("p",{class:"error",children:["The store of ",e,": ",n.error]}):l.length===0?null:u(ne,{children:[u("h3",{children:["As\\
leep in ",e]}),u("ol",{class:"list",children:l.map(({name:o})=>u("li",{children:u(on,{class:"name",name:o,sworm:e})},o))})]})},
Ep=({isPartial:e,matches:t,names:n})=>u(ne,{children:[u("p",{class:"hint",role:"status",children:[t===0?"No process has \\
such a name":Qe(t,"process","processes"),t===xp?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",e?". The\\
re are too many names to search all of them: type the whole name":""]}),u("table",{children:[u("caption",{class:"unseen",
children:"Processes"}),u("thead",{children:u("tr",{children:[u("th",{scope:"col",children:"Name"}),u("th",{scope:"col",class:"\\
minor",children:"Type"}),u("th",{scope:"col",class:"minor",children:"Sworm"}),u("th",{scope:"col",children:"Node"})]})}),
u("tbody",{id:Wa,onKeyDown:Tp,children:n.map(({name:l,node:o,sworm:s,type:a})=>u("tr",{children:[u("td",{children:u(on,{
class:"name",name:l,sworm:s})}),u("td",{class:"minor",children:a}),u("td",{class:"minor",children:s}),u("td",{children:u(
ft,{node:o})})]},JSON.stringify([s,l])))})]})]}),Ba=()=>{let{query:e}=At(),{sworm:t="",text:n=""}=e,l=lt("find",{text:n,
sworm:t,limit:$a},Wr),{data:o=[]}=lt("sworms",{},Wr),s=o.filter(c=>c.isStored&&(t===""||c.sworm===t));ct(()=>{if(e.open===
void 0||l.isStale||l.data===void 0)return;let[c]=l.data.names;zt(ze(["processes"],{text:n,sworm:t}),!0),c!==void 0&&zt(Jn(
c.sworm,c.name))},[e.open,l.data]);let a=c=>zt(ze(["processes"],{text:n,sworm:c}),!0);return u("section",{"aria-labelled\\
by":"processes",children:[u("header",{children:[u("h2",{id:"processes",children:"Processes"}),u("label",{children:["in",
" ",u("select",{value:t,onChange:({currentTarget:{value:c}})=>a(c),children:[u("option",{value:"",children:"all sworms"}),
o.map(({names:c,sworm:h})=>u("option",{value:h,children:[h," (",c,")"]},h))]})]})]}),u(Rt,{live:l,children:c=>u(Ep,{...c})}),
s.map(({sworm:c})=>u(Mp,{sworm:c,text:n},c))]})};var Ap=3e3,Ga={"":"Overview",messages:"Messages",processes:"Processes",events:"Events"},ja={node:"",process:"processes"},
Rp=(e,{data:t})=>{let[n="",l="",o=""]=e.path,s=ir(e);return n==="messages"?u(ii,{minutes:s}):n==="processes"?u(Ba,{}):n===
"process"?u(Ia,{sworm:l,name:o},\`\${l}/\${o}\`):n==="events"?u(Xs,{}):t===void 0?null:n==="node"?u(Ha,{id:l,overview:t,minutes:s},
l):u(Va,{overview:t,minutes:s})},Lp=({onToken:e})=>u("form",{class:"token",onSubmit:t=>{t.preventDefault(),Ys(String(new FormData(
t.currentTarget).get("token"))),e()},children:[u("label",{for:"token",children:"This node requires its token"}),u("input",
{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),u("button",{type:"submit",children:"Continue"})]}),
Pp=e=>{let t=$t(null),n=$t(e);return ct(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(0,0),t.current?.focus()))},
[e]),t},Cp=({onToken:e})=>{let t=At(),[n=""]=t.path,l=Pp(t.path.join("/")),s=lt("overview",{minutes:n===""||n==="node"?ir(
t):1},Ap),a=[...t.path.slice(1),Ga[ja[n]??n],"Sworm"];return ct(()=>{document.title=a.filter(Boolean).join(" · ")}),u(ne,
{children:[u("header",{class:"top",children:[u("h1",{children:"Sworm"}),u("nav",{"aria-label":"Views",children:Object.entries(
Ga).map(([c,h])=>u("a",{href:ze([c]),"aria-current":c===(ja[n]??n)?"page":void 0,children:h},c))}),u(Ua,{})]}),s.needsToken?
u(Lp,{onToken:e}):u(ne,{children:[u(li,{live:s}),u("main",{ref:l,tabIndex:-1,children:Rp(t,s)})]})]})},Dp=()=>{let[e,t]=nt(
0);return u(Cp,{onToken:()=>t(e+1)},e)};Ds(u(Dp,{}),document.body);})();
`
