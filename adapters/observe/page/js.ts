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
"use strict";(()=>{var Jl,ue,Ss,Tc,on,ys,ks,xs,jo,Bl,wl,Ts,Yo,qo,Ko,Mc,ql={},Kl=[],Ec=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
Ql=Array.isArray;function Kt(e,t){for(var n in t)e[n]=t[n];return e}function Jo(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Ac(e,t,n){var l,o,s,a={};for(s in t)s=="key"?l=t[s]:s=="ref"?o=t[s]:a[s]=t[s];if(arguments.length>2&&(a.children=
arguments.length>3?Jl.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(s in e.defaultProps)a[s]===void 0&&
(a[s]=e.defaultProps[s]);return Gl(e,a,l,o,null)}function Gl(e,t,n,l,o){var s={type:e,props:t,key:n,ref:l,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:o??++Ss,__i:-1,__u:0};return o==null&&ue.vnode!=null&&ue.vnode(s),s}function ne(e){return e.children}function jl(e,t){this.props=e,this.context=t}function vn(e,t){if(t==null)return e.__?vn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?vn(e):null}function Rc(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,l=[],o=[],s=Kt({},t);s.__v=t.__v+1,ue.vnode&&ue.
vnode(s),Qo(e.__P,s,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,l,n??vn(t),!!(32&t.__u),o),s.__v=t.__v,s.__.__k[s.__i]=
s,Ls(l,s,o),t.__e=t.__=null,s.__e!=n&&Ms(s)}}function Ms(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),Ms(e)}function vs(e){(!e.__d&&(e.__d=!0)&&
on.push(e)&&!Yl.__r++||ys!=ue.debounceRendering)&&((ys=ue.debounceRendering)||ks)(Yl)}function Yl(){try{for(var e,t=1;on.
length;)on.length>t&&on.sort(xs),e=on.shift(),t=on.length,Rc(e)}finally{on.length=Yl.__r=0}}function Es(e,t,n,l,o,s,a,u,h,m,y){
var g,d,w,x,P,D,N=l&&l.__k||Kl,S=t.length;for(h=Lc(n,t,N,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(d=w.__i!=-1&&N[w.__i]||ql,
w.__i=g,D=Qo(e,w,d,o,s,a,u,h,m,y),x=w.__e,w.ref&&d.ref!=w.ref&&(d.ref&&Zo(d.ref,null,w),y.push(w.ref,w.__c||x,w)),P==null&&
x!=null&&(P=x),4&w.__u?(h=As(w,h,e),d.__e&&(d.__e=null)):typeof w.type=="function"&&D!==void 0?h=D:x&&(h=x.nextSibling),
w.__u&=-7);return n.__e=P,h}function Lc(e,t,n,l,o){var s,a,u,h,m,y=n.length,g=y,d=0;for(e.__k=new Array(o),s=0;s<o;s++)(a=
t[s])!=null&&typeof a!="boolean"&&typeof a!="function"?(typeof a=="string"||typeof a=="number"||typeof a=="bigint"||a.constructor==
String?a=e.__k[s]=Gl(null,a,null,null,null):Ql(a)?a=e.__k[s]=Gl(ne,{children:a},null,null,null):a.constructor===void 0&&
a.__b>0?a=e.__k[s]=Gl(a.type,a.props,a.key,a.ref?a.ref:null,a.__v):e.__k[s]=a,h=s+d,a.__=e,a.__b=e.__b+1,u=null,(m=a.__i=
Pc(a,n,h,g))!=-1&&(g--,(u=n[m])&&(u.__u|=2)),u==null||u.__v==null?(m==-1&&(o>y?d--:o<y&&d++),typeof a.type!="function"&&
(a.__u|=4)):m!=h&&(m==h-1?d--:m==h+1?d++:(m>h?d--:d++,a.__u|=4))):e.__k[s]=null;if(g)for(s=0;s<y;s++)(u=n[s])!=null&&(2&
u.__u)==0&&(u.__e==l&&(l=vn(u)),Cs(u,u));return l}function As(e,t,n){var l,o;if(typeof e.type=="function"){for(l=e.__k,o=
0;l&&o<l.length;o++)l[o]&&(l[o].__=e,t=As(l[o],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=vn(e)),t=n.insertBefore(
e.__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Pc(e,t,n,l){var o,s,a,u=e.key,h=e.type,m=t[n],y=m!=null&&(2&m.__u)==0;if(m===null&&u==null||y&&u==m.key&&h==m.type)
return n;if(l>(y?1:0)){for(o=n-1,s=n+1;o>=0||s<t.length;)if((m=t[a=o>=0?o--:s++])!=null&&(2&m.__u)==0&&u==m.key&&h==m.type)
return a}return-1}function ws(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Ec.test(t)?n:n+
"px"}function Ul(e,t,n,l,o){var s,a;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&
(e.style.cssText=l=""),l)for(t in l)n&&t in n||ws(e.style,t,"");if(n)for(t in n)l&&n[t]==l[t]||ws(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")s=t!=(t=t.replace(Ts,"$1")),a=t.toLowerCase(),t=a in e||t=="onFocusOut"||t=="onFocusIn"?a.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+s]=n,n?l?n[wl]=l[wl]:(n[wl]=Yo,e.addEventListener(t,s?Ko:qo,s)):e.removeEventListener(t,s?Ko:qo,s);else{
if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function bs(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[Bl]==null)t[Bl]=Yo++;else if(t[Bl]<
n[wl])return;return n(ue.event?ue.event(t):t)}}}function Qo(e,t,n,l,o,s,a,u,h,m){var y,g,d,w,x,P,D,N,S,F,E,B,R,K,G,J,W=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),s=[u=t.__e=n.__e]),(y=ue.__b)&&y(t);e:if(typeof W==
"function"){g=a.length;try{if(S=t.props,F=W.prototype&&W.prototype.render,E=(y=W.contextType)&&l[y.__c],B=y?E?E.props.value:
y.__:l,n.__c?N=(d=t.__c=n.__c).__=d.__E:(F?t.__c=d=new W(S,B):(t.__c=d=new jl(S,B),d.constructor=W,d.render=Dc),E&&E.sub(
d),d.state||(d.state={}),d.__n=l,w=d.__d=!0,d.__h=[],d._sb=[]),F&&d.__s==null&&(d.__s=d.state),F&&W.getDerivedStateFromProps!=
null&&(d.__s==d.state&&(d.__s=Kt({},d.__s)),Kt(d.__s,W.getDerivedStateFromProps(S,d.__s))),x=d.props,P=d.state,d.__v=t,w)
F&&W.getDerivedStateFromProps==null&&d.componentWillMount!=null&&d.componentWillMount(),F&&d.componentDidMount!=null&&d.
__h.push(d.componentDidMount);else{if(F&&W.getDerivedStateFromProps==null&&S!==x&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(
S,B),t.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(S,d.__s,B)===!1){t.__v!=n.__v&&(d.props=
S,d.state=d.__s,d.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(M){M&&(M.__=t)}),Kl.push.apply(d.__h,d._sb),d._sb=
[],d.__h.length&&a.push(d),u=vn(n);break e}d.componentWillUpdate!=null&&d.componentWillUpdate(S,d.__s,B),F&&d.componentDidUpdate!=
null&&d.__h.push(function(){d.componentDidUpdate(x,P,D)})}if(d.context=B,d.props=S,d.__P=e,d.__e=!1,R=ue.__r,K=0,F)d.state=
d.__s,d.__d=!1,R&&R(t),y=d.render(d.props,d.state,d.context),Kl.push.apply(d.__h,d._sb),d._sb=[];else do d.__d=!1,R&&R(t),
y=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++K<25);d.state=d.__s,d.getChildContext!=null&&(l=Kt(Kt(
{},l),d.getChildContext())),F&&!w&&d.getSnapshotBeforeUpdate!=null&&(D=d.getSnapshotBeforeUpdate(x,P)),G=y!=null&&y.type===
ne&&y.key==null?Ps(y.props.children):y,u=Es(e,Ql(G)?G:[G],t,n,l,o,s,a,u,h,m),d.base=t.__e,t.__u&=-161,d.__h.length&&a.push(
d),N&&(d.__E=d.__=null)}catch(M){if(a.length=g,t.__v=null,h||s!=null){if(M.then){for(t.__u|=h?160:128;u&&u.nodeType==8&&
u.nextSibling;)u=u.nextSibling;s!=null&&(s[s.indexOf(u)]=null),t.__e=u}else if(s!=null)for(J=s.length;J--;)Jo(s[J])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),M.then||Rs(t),ue.__e(M,t,n)}}else s==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):u=t.__e=Cc(n.__e,t,n,l,o,s,a,h,m);return(y=ue.diffed)&&y(t),128&t.__u?void 0:u}function Rs(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Rs))}function Ls(e,t,n){for(var l=0;l<n.length;l++)Zo(n[l],n[++l],n[++l]);ue.__c&&ue.__c(t,e),e.some(
function(o){try{e=o.__h,o.__h=[],e.some(function(s){s.call(o)})}catch(s){ue.__e(s,o.__v)}})}function Ps(e){return typeof e!=
"object"||e==null||e.__b>0?e:Ql(e)?e.map(Ps):e.constructor!==void 0?null:Kt({},e)}function Cc(e,t,n,l,o,s,a,u,h){var m,y,
g,d,w,x,P,D=n.props||ql,N=t.props,S=t.type;if(S=="svg"?o="http://www.w3.org/2000/svg":S=="math"?o="http://www.w3.org/199\\
8/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),s!=null){for(m=0;m<s.length;m++)if((w=s[m])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,s[m]=null;break}}if(e==null){if(S==null)return document.createTextNode(N);e=document.
createElementNS(o,S,N.is&&N),u&&(ue.__m&&ue.__m(t,s),u=!1),s=null}if(S==null)D===N||u&&e.data==N||(e.data=N);else{if(s=S==
"textarea"&&N.defaultValue!=null?null:s&&Jl.call(e.childNodes),!u&&s!=null)for(D={},m=0;m<e.attributes.length;m++)D[(w=e.
attributes[m]).name]=w.value;for(m in D)w=D[m],m=="dangerouslySetInnerHTML"?g=w:m=="children"||m in N||m=="value"&&"defa\\
ultValue"in N||m=="checked"&&"defaultChecked"in N||Ul(e,m,null,w,o);for(m in N)w=N[m],m=="children"?d=w:m=="dangerouslyS\\
etInnerHTML"?y=w:m=="value"?x=w:m=="checked"?P=w:u&&typeof w!="function"||D[m]===w||Ul(e,m,w,D[m],o);if(y)u||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),Es(t.type=="template"?e.content:
e,Ql(d)?d:[d],t,n,l,S=="foreignObject"?"http://www.w3.org/1999/xhtml":o,s,a,s?s[0]:n.__k&&vn(n,0),u,h),s!=null)for(m=s.length;m--;)
Jo(s[m]);u&&S!="textarea"||(m="value",S=="progress"&&x==null?e.removeAttribute("value"):x!=null&&(x!==e[m]||S=="progress"&&
!x||S=="option"&&x!=D[m])&&Ul(e,m,x,D[m],o),m="checked",P!=null&&P!=e[m]&&Ul(e,m,P,D[m],o))}return e}function Zo(e,t,n){
try{if(typeof e=="function"){var l=typeof e.__u=="function";l&&e.__u(),l&&t==null||(e.__u=e(t))}else e.current=t}catch(o){
ue.__e(o,n)}}function Cs(e,t,n){var l,o;if(ue.unmount&&ue.unmount(e),(l=e.ref)&&(l.current&&l.current!=e.__e||Zo(l,null,
t)),(l=e.__c)!=null){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(s){ue.__e(s,t)}l.base=l.__P=l.__n=null}
if(l=e.__k)for(o=0;o<l.length;o++)l[o]&&Cs(l[o],t,n||typeof e.type!="function");n||Jo(e.__e),e.__c=e.__=e.__e=void 0}function Dc(e,t,n){
return this.constructor(e,n)}function Ds(e,t,n){var l,o,s,a;t==document&&(t=document.documentElement),ue.__&&ue.__(e,t),
o=(l=typeof n=="function")?null:n&&n.__k||t.__k,s=[],a=[],Qo(t,e=(!l&&n||t).__k=Ac(ne,null,[e]),o||ql,ql,t.namespaceURI,
!l&&n?[n]:o?null:t.firstChild?Jl.call(t.childNodes):null,s,!l&&n?n:o?o.__e:t.firstChild,l,a),Ls(s,e,a),e.props.children=
null}Jl=Kl.slice,ue={__e:function(e,t,n,l){for(var o,s,a;t=t.__;)if((o=t.__c)&&!o.__)try{if((s=o.constructor)&&s.getDerivedStateFromError!=
null&&(o.setState(s.getDerivedStateFromError(e)),a=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,l||{}),a=o.__d),
a)return o.__E=o}catch(u){e=u}throw e}},Ss=0,Tc=function(e){return e!=null&&e.constructor===void 0},jl.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Kt({},this.state),typeof e=="function"&&(e=
e(Kt({},n),this.props)),e&&Kt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),vs(this))},jl.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),vs(this))},jl.prototype.render=ne,on=[],ks=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,xs=function(e,t){return e.__v.__b-t.__v.__b},Yl.__r=0,jo=Math.random().
toString(8),Bl="__d"+jo,wl="__a"+jo,Ts=/(PointerCapture)$|Capture$/i,Yo=0,qo=bs(!1),Ko=bs(!0),Mc=0;var Kn,Me,Xo,Os,Xl=0,zs=[],Ae=ue,Ns=Ae.__b,Fs=Ae.__r,Hs=Ae.diffed,Vs=Ae.__c,Is=Ae.unmount,$s=Ae.__;function eo(e,t){Ae.__h&&
Ae.__h(Me,e,Xl||t),Xl=0;var n=Me.__H||(Me.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function nt(e){
return Xl=1,Oc(Gs,e)}function Oc(e,t,n){var l=eo(Kn++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):Gs(void 0,t),function(u){var h=l.
__N?l.__N[0]:l.__[0],m=l.t(h,u);h!==m&&(l.__N=[m,l.__[1]],l.__c.setState({}))}],l.__c=Me,!Me.__f)){var o=function(u,h,m){
if(!l.__c.__H)return!0;var y=!1,g=l.__c.props!==u;if(l.__c.__H.__.some(function(w){if(w.__N){y=!0;var x=w.__[0];w.__=w.__N,
w.__N=void 0,x!==w.__[0]&&(g=!0)}}),s){var d=s.call(this,u,h,m);return y?d||g:d}return!y||g};Me.__f=!0;var s=Me.shouldComponentUpdate,
a=Me.componentWillUpdate;Me.componentWillUpdate=function(u,h,m){if(this.__e){var y=s;s=void 0,o(u,h,m),s=y}a&&a.call(this,
u,h,m)},Me.shouldComponentUpdate=o}return l.__N||l.__}function ct(e,t){var n=eo(Kn++,3);!Ae.__s&&Bs(n.__H,t)&&(n.__=e,n.
u=t,Me.__H.__h.push(n))}function Wt(e){return Xl=5,bl(function(){return{current:e}},[])}function bl(e,t){var n=eo(Kn++,7);return Bs(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function Us(){var e=eo(Kn++,11);if(!e.__){for(var t=Me.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function Nc(){for(var e;e=zs.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(Zl),
t.__h.some(er),t.__h=[]}catch(n){t.__h=[],Ae.__e(n,e.__v)}}}Ae.__b=function(e){Me=null,Ns&&Ns(e)},Ae.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),$s&&$s(e,t)},Ae.__r=function(e){Fs&&Fs(e),Kn=0;var t=(Me=e.__c).__H;t&&(Xo===Me?(t.__h=
[],Me.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(Zl),t.__h.some(er),t.__h=[],Kn=0)),
Xo=Me},Ae.diffed=function(e){Hs&&Hs(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(zs.push(t)!==1&&Os===Ae.requestAnimationFrame||
((Os=Ae.requestAnimationFrame)||Fc)(Nc)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),Xo=Me=null},Ae.__c=function(e,t){
t.some(function(n){try{n.__h.some(Zl),n.__h=n.__h.filter(function(l){return!l.__||er(l)})}catch(l){t.some(function(o){o.
__h&&(o.__h=[])}),t=[],Ae.__e(l,n.__v)}}),Vs&&Vs(e,t)},Ae.unmount=function(e){Is&&Is(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(l){try{Zl(l)}catch(o){t=o}}),n.__H=void 0,t&&Ae.__e(t,n.__v))};var Ws=typeof requestAnimationFrame=="funct\\
ion";function Fc(e){var t,n=function(){clearTimeout(l),Ws&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);Ws&&
(t=requestAnimationFrame(n))}function Zl(e){var t=Me,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Me=t}function er(e){
var t=Me;e.__c=e.__(),Me=t}function Bs(e,t){return!e||e.length!==t.length||t.some(function(n,l){return n!==e[l]})}function Gs(e,t){
return typeof t=="function"?t(e):t}var tr=new Intl.NumberFormat("en",{maximumFractionDigits:0}),nr=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
Hc=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),Vc=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),Ic=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),$c=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),Wc="–",lr=e=>t=>t==null?Wc:e(t),ut=lr(e=>Math.abs(e)<10?
nr.format(e):tr.format(e)),Ue=lr(e=>e<1e3?\`\${ut(e)} ms\`:e<6e4?\`\${nr.format(e/1e3)} s\`:\`\${tr.format(e/6e4)} min\`),Yn=lr(e=>e<
2**30?\`\${ut(e/2**20)} MiB\`:\`\${nr.format(e/2**30)} GiB\`),zt=e=>Hc.format(e),js=e=>Vc.format(e),to=e=>Ic.format(e),qs=e=>$c.
format(e),$e=(e,t,n=\`\${t}s\`)=>\`\${tr.format(e)} \${e===1?t:n}\`;var Ks="sworm token",or=sessionStorage.getItem(Ks)??"",Ys=e=>{or=e,sessionStorage.setItem(Ks,e)},Sl=class extends Error{},
no=e=>e instanceof TypeError?"The node does not respond":e.message,wn=async(e,{body:t,signal:n}={})=>{let l=or===""?{}:{
authorization:\`Bearer \${or}\`};t!==void 0&&(l["content-type"]="application/json");let o=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},s=await fetch(e,{headers:l,...o,...n===void 0?{}:{signal:n}});if(s.ok)return s;let{error:a}=await s.json().
catch(()=>({})),u=a??\`The node responded with status \${s.status}\`;throw s.status===401?new Sl(u):new Error(u)},kl=(e,t)=>{
let n=Object.entries(t).filter(([,o])=>o!==void 0&&o!==""),l=new URLSearchParams(n.map(([o,s])=>[o,String(s)])).toString();
return l===""?e:\`\${e}?\${l}\`};var zc=2e3,Uc=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},Js=(e,t,n,l)=>{
let[{of:o,...s},a]=nt({});return ct(()=>Uc(async u=>{let h=m=>{u.aborted||a({data:m,of:e})};for(;!u.aborted;){try{await l(
await wn(e,{signal:u}),h)}catch(m){if(u.aborted)return;a(({data:y,of:g=e})=>({...y===void 0?{}:{data:y,of:g},error:no(m),
needsToken:m instanceof Sl}))}await new Promise(m=>setTimeout(m,t))}}),[e,t,n]),{...s,isStale:o!==e}},lt=(e,t,n,l=0)=>Js(
kl(e,t),n,l,async(o,s)=>s(await o.json())),Bc=/^event: (\\w+)\\ndata: (.*)$/ms,Qs=e=>Js(kl("view",e),zc,0,async({body:t},n)=>{
let l=t.pipeThrough(new TextDecoderStream).getReader(),o="";for(let s=await l.read();!s.done;s=await l.read()){let a=(o+
s.value).split(\`

\`);o=a.pop();for(let u of a){let[,h,m]=Bc.exec(u)??[];if(h==="value"&&n(JSON.parse(m)),h==="end")throw new Error(JSON.parse(
m))}}});var Gc=e=>{try{return decodeURIComponent(e)}catch{return e}},jc=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(Gc),query:Object.fromEntries(new URLSearchParams(n))}},Be=(e,t={})=>kl(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),lo=e=>Be(["node",e]),Jn=(e,t)=>Be(["process",e,t]),Ut=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},At=()=>{let[e,t]=nt(location.hash);return ct(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),jc(
e)};var qc=0;function c(e,t,n,l,o,s){t||(t={});var a,u,h=t;if("ref"in h)for(u in h={},t)u=="ref"?a=t[u]:h[u]=t[u];var m={type:e,props:h,
key:n,ref:a,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--qc,__i:-1,__u:0,__source:o,__self:s};if(typeof e==
"function"&&(a=e.defaultProps))for(u in a)h[u]===void 0&&(h[u]=a[u]);return ue.vnode&&ue.vnode(m),m}var ft=({node:e})=>c("a",{href:lo(e),children:e}),Rt=({class:e,name:t,sworm:n})=>c("a",{class:e,href:Jn(n,t),children:t}),
rn=({children:e,level:t})=>c("span",{class:\`status \${t}\`,children:e}),Qn=({ms:e})=>{let t=to(e)===to(Date.now());return c(
"time",{dateTime:new Date(e).toISOString(),title:qs(e),children:t?zt(e):\`\${to(e)}, \${zt(e)}\`})},Lt=({children:e,live:{data:t,
error:n}})=>c(ne,{children:[n===void 0?null:c("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?c("p",{
class:"empty",children:"Loading…"}):null:e(t)]});var Kc=2e3,Yc=100,Zs={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},Jc={warning:"warning",error:"critical"},Qc=({
atMs:e,count:t,level:n,names:l,node:o,sworm:s,text:a,untilMs:u})=>{let h=s===void 0,[m]=l,y=h?lo(o):l.length===1?Jn(s,m):
void 0;return c("li",{children:[c(Qn,{ms:u}),c("div",{children:[n==="info"?null:c(rn,{level:Jc[n],children:n})," ",y===void 0?
a:c("a",{href:y,children:a})," ",h?null:c("small",{children:["on ",c(ft,{node:o})]}),t>1&&zt(e)!==zt(u)?c("small",{children:[
", since ",zt(e)]}):null,h||l.length<2?null:c("div",{class:"names",children:[l.map(g=>c(Rt,{name:g,sworm:s},g)),t>l.length?
c("small",{children:["and ",$e(t-l.length,"other")]}):null]})]})]})},Zc=({atMs:e,kind:t,node:n,sworm:l="",text:o})=>[e,n,
t,l,o].join(" "),Xs=()=>{let{query:{before:e,group:t=""}}=At(),n=Zs[t]?.kinds.join()??"",l=lt("happened",{kinds:n,before:e,
limit:Yc},Kc);return c("section",{"aria-labelledby":"events",children:[c("header",{children:[c("h2",{id:"events",children:"\\
Events"}),c("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(Zs).map(([o,{label:s}])=>c("a",
{href:Be(["events"],{group:o}),"aria-current":o===t?"true":void 0,children:s},o))})]}),c(Lt,{live:l,children:({events:o,
next:s})=>c(ne,{children:[o.length===0?c("p",{class:"empty",children:"Nothing happened"}):null,c("ol",{class:"list timel\\
ine",children:o.map(a=>c(Qc,{...a},Zc(a)))}),c("p",{class:"pages",children:[e===void 0?null:c("a",{href:Be(["events"],{group:t}),
children:"Latest events"}),s===void 0?null:c("a",{href:Be(["events"],{group:t,before:s}),children:"Earlier events"})]})]})})]})};var ti=e=>e>=48&&e<=57,ei=(e,t)=>{let n=t;for(;n<e.length&&ti(e.charCodeAt(n));)n++;return n},Zn=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let l=n;for(;l>0&&ti(e.charCodeAt(l-1));)l--;let[o,s]=[ei(e,
l),ei(t,l)];if(o>l&&s>l&&o!==s)return o-s;let[a,u]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:a-u};var Xn=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([l,o])=>[l,t(o)]))};var oo=e=>{let t=e[0]?.length??0,n=e.map(l=>l.findIndex(o=>o!==null)).filter(l=>l>=0);return Math.max(0,Math.min(...n,t-
12))};var Xc=6e4,eu=3,tu=50,nu=250,rr=e=>{let t=e.filter(n=>n!==null).sort((n,l)=>n-l);return t[t.length>>1]??null},lu=e=>e.filter(
t=>t!==null).length>e.length/2?rr(e):null,ou=({cordoned:e,isSilent:t,status:n},{lag:l,p99:o},s)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:l!==null&&l>nu?["warning","overloaded"]:o!==null&&o>s?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],ni={critical:0,warning:1,unknown:2,ok:3},el=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(Xc/e)),l=t.map(({series:a})=>Xn(a,u=>u.slice(-n))),o=l.map(a=>Xn(a,rr)),s=Math.max(tu,(rr(o.map(({p99:a})=>a))??
0)*eu);return t.map((a,u)=>{let h=o[u],[m,y]=ou(a,Xn(l[u],lu),s);return{node:a,level:m,status:y,recent:h}}).sort((a,u)=>ni[a.
level]-ni[u.level]||Zn(a.node.node,u.node.node))};var ru={ok:"✓",warning:"!",critical:"✕"},sr=8,su=({nodes:e})=>c(ne,{children:["Look at ",e.slice(0,sr).map(({node:{node:t},
status:n},l)=>c("span",{children:[l===0?"":", ",c(ft,{node:t})," (",n,")"]},t)),e.length>sr?\` and \${$e(e.length-sr,"more\\
 node")}\`:null]}),li=({live:{data:e,error:t}})=>{if(t!==void 0)return c("p",{class:"health critical",role:"alert",children:[
"✕ ",t]});if(e===void 0)return c("p",{class:"health",children:"Loading…"});let{findings:n,level:l,text:o}=e.health,s=el(
e).filter(({level:u})=>u==="warning"||u==="critical"),a=l==="ok"&&s.length>0?"warning":l;return c("div",{class:\`health \${a}\`,
children:[c("p",{role:"status",children:[c("span",{"aria-hidden":"true",children:ru[a]})," ",s.length===0?o:l==="ok"?"":
\`\${o}. \`,s.length===0?null:c(su,{nodes:s})]}),n.length===0?null:c("details",{children:[c("summary",{children:"What is wr\\
ong, and what to do"}),c("ul",{children:n.map(({advice:u,text:h})=>c("li",{children:[h,u===void 0?null:c("small",{children:u})]},
h))})]})]})};var oi=[5,15,60],iu=15,ir=({query:e})=>oi.find(t=>String(t)===e.minutes)??iu,tl=({minutes:e})=>{let{path:t,query:n}=At();
return c("label",{class:"period",children:["Last"," ",c("select",{value:e,onChange:({currentTarget:{value:l}})=>Ut(Be(t,
{...n,minutes:l}),!0),children:oi.map(l=>c("option",{value:l,children:[l," minutes"]},l))})]})};var au=(e,t)=>typeof e=="string"&&typeof t=="string"?Zn(e,t):Number(e??-1)-Number(t??-1),cu=(e,t,n)=>{let l=t.find(({id:s})=>s===
n.replace(/^-/,""));if(l===void 0)return e;let o=n.startsWith("-")?-1:1;return e.toSorted((s,a)=>o*au(l.value(s),l.value(
a)))},ro=({caption:e,columns:t,empty:n,keyOf:l,rows:o,sort:s=""})=>{let{path:a,query:u}=At(),h=u.sort??s,m=({id:d,isText:w})=>{
let[x,P]=w?[d,\`-\${d}\`]:[\`-\${d}\`,d];Ut(Be(a,{...u,sort:h===x?P:x}),!0)},y=d=>h===d?"ascending":h===\`-\${d}\`?"descending":"\\
none",g=({isMinor:d,isText:w})=>\`\${w?"":"number"} \${d?"minor":""}\`.trim();return o.length===0?c("p",{class:"empty",children:n}):
c("table",{children:[c("caption",{class:"unseen",children:e}),c("thead",{children:c("tr",{children:t.map(d=>c("th",{scope:"\\
col",class:g(d),"aria-sort":y(d.id),children:c("button",{type:"button",onClick:()=>m(d),children:d.label})},d.id))})}),c(
"tbody",{children:cu(o,t,h).map(d=>c("tr",{children:t.map(w=>c("td",{class:g(w),children:w.show(d)},w.id))},l(d)))})]})};var uu=3e3,xl={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},fu=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((o,s)=>o+s,0),
l=Object.entries(t).map(([o,s])=>\`\${xl[o]}: \${Ue(s)}\`);return c("span",{class:"parts",title:l.join(\`
\`),children:[c("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([o,s])=>c("i",{class:o,style:{width:\`\${s/
n*100}%\`}},o))}),xl[e]]})},ri=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,show:({message:e,sworm:t,type:n})=>c(
ne,{children:[c("strong",{children:e})," ",c("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Calls",value:({
calls:e})=>e,show:({calls:e})=>ut(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,show:({errors:e})=>c(
"span",{class:e>0?"bad":"",children:ut(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,show:({mean:e})=>Ue(
e)},{id:"p99",label:"p99",value:({p99:e})=>e,show:({p99:e})=>Ue(e)},{id:"mostly",label:"Most of the time",isText:!0,value:({
mostly:e})=>xl[e],show:e=>c(fu,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>si(e)?.node??"",show:e=>{
let t=si(e);return t===void 0?null:c(ne,{children:[c(ft,{...t})," ",c("small",{children:Ue(t.p99)})]})}}],si=({nodes:e})=>e.
toSorted((t,n)=>n.p99-t.p99)[0],pu=(e,t)=>e.flatMap(n=>{let l=n.nodes.find(({node:o})=>o===t);return l===void 0?[]:[{...n,
...l,nodes:[]}]}),ar=({minutes:e,node:t})=>{let n=lt("messages",{minutes:e},uu),l=t===void 0?ri:ri.filter(({id:o})=>o!==
"slowest");return c(Lt,{live:n,children:({messages:o,silent:s})=>c(ne,{children:[c(ro,{caption:"Messages with their resp\\
onse times",columns:l,rows:t===void 0?o:pu(o,t),keyOf:({message:a,sworm:u,type:h})=>JSON.stringify([u,h,a]),sort:"-p99",
empty:\`No calls in the last \${$e(e,"minute")}\`}),s.length>0&&t===void 0?c("p",{class:"hint",children:["Without the calls\\
 of ",s.join(", "),", which sent no data"]}):null]})})},ii=({minutes:e})=>c("section",{"aria-labelledby":"messages",children:[
c("header",{children:[c("h2",{id:"messages",children:"Messages"}),c(tl,{minutes:e})]}),c(ar,{minutes:e})]});var du="uplot",mu="u-hz",hu="u-vt",_u="u-title",gu="u-wrap",yu="u-under",vu="u-over",wu="u-axis",kn="u-off",bu="u-select",
Su="u-cursor-x",ku="u-cursor-y",xu="u-cursor-pt",Tu="u-legend",Mu="u-live",Eu="u-inline",Au="u-series",Ru="u-marker",ai="\\
u-label",Lu="u-value",Ml="width",El="height";var ci="bottom",nl="left",cr="right",Mr="#000",ui=Mr+"0",ur="mousemove",fi="mousedown",fr="mouseup",pi="mouseenter",di="\\
mouseleave",mi="dblclick",Pu="resize",Cu="scroll",hi="change",uo="dppxchange",Er="--",cl=typeof window<"u",_r=cl?document:
null,ol=cl?window:null,Du=cl?navigator:null,ie,so;function gr(){let e=devicePixelRatio;ie!=e&&(ie=e,so&&vr(hi,so,gr),so=
matchMedia(\`(min-resolution: \${ie-.001}dppx) and (max-resolution: \${ie+.001}dppx)\`),xn(hi,so,gr),ol.dispatchEvent(new CustomEvent(
uo)))}function pt(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function yr(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function ve(e,t,n){e.style[t]=n+"px"}function Pt(e,t,n,l){let o=_r.createElement(e);return t!=null&&pt(o,
t),n?.insertBefore(o,l),o}function bt(e,t){return Pt("div",e,t)}var _i=new WeakMap;function Bt(e,t,n,l,o){let s="transla\\
te("+t+"px,"+n+"px)",a=_i.get(e);s!=a&&(e.style.transform=s,_i.set(e,s),t<0||n<0||t>l||n>o?pt(e,kn):yr(e,kn))}var gi=new WeakMap;
function yi(e,t,n){let l=t+n,o=gi.get(e);l!=o&&(gi.set(e,l),e.style.background=t,e.style.borderColor=n)}var vi=new WeakMap;
function wi(e,t,n,l){let o=t+""+n,s=vi.get(e);o!=s&&(vi.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0)}var Ar={passive:!0},Ou={...Ar,capture:!0};function xn(e,t,n,l){t.addEventListener(
e,n,l?Ou:Ar)}function vr(e,t,n,l){t.removeEventListener(e,n,Ar)}cl&&gr();function Ct(e,t,n,l){let o;n=n||0,l=l||t.length-
1;let s=l<=2147483647;for(;l-n>1;)o=s?n+l>>1:dt((n+l)/2),t[o]<e?n=o:l=o;return e-t[n]<=t[l]-e?n:l}function Ki(e){return(n,l,o)=>{
let s=-1,a=-1;for(let u=l;u<=o;u++)if(e(n[u])){s=u;break}for(let u=o;u>=l;u--)if(e(n[u])){a=u;break}return[s,a]}}var Yi=e=>e!=
null,Ji=e=>e!=null&&e>0,mo=Ki(Yi),Nu=Ki(Ji);function Fu(e,t,n,l=0,o=!1){let s=o?Nu:mo,a=o?Ji:Yi;[t,n]=s(e,t,n);let u=e[t],
h=e[t];if(t>-1)if(l==1)u=e[t],h=e[n];else if(l==-1)u=e[n],h=e[t];else for(let m=t;m<=n;m++){let y=e[m];a(y)&&(y<u?u=y:y>
h&&(h=y))}return[u??de,h??-de]}function ho(e,t,n,l){let o=ki(e),s=ki(t);e==t&&(o==-1?(e*=n,t/=n):(e/=n,t*=n));let a=n==10?
Yt:Qi,u=o==1?dt:St,h=s==1?St:dt,m=u(a(De(e))),y=h(a(De(t))),g=rl(n,m),d=rl(n,y);return n==10&&(m<0&&(g=me(g,-m)),y<0&&(d=
me(d,-y))),l||n==2?(e=g*o,t=d*s):(e=ta(e,g),t=_o(t,d)),[e,t]}function Rr(e,t,n,l){let o=ho(e,t,n,l);return e==0&&(o[0]=0),
t==0&&(o[1]=0),o}var Lr=.1,bi={mode:3,pad:Lr},Rl={pad:0,soft:null,mode:0},Hu={min:Rl,max:Rl};function fo(e,t,n,l){return go(
n)?Si(e,t,n):(Rl.pad=n,Rl.soft=l?0:null,Rl.mode=l?3:0,Si(e,t,Hu))}function re(e,t){return e??t}function Vu(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function Si(e,t,n){let l=n.min,o=n.max,s=re(l.pad,
0),a=re(o.pad,0),u=re(l.hard,-de),h=re(o.hard,de),m=re(l.soft,de),y=re(o.soft,-de),g=re(l.mode,0),d=re(o.mode,0),w=t-e,x=Yt(
w),P=Ze(De(e),De(t)),D=Yt(P),N=De(D-x);(w<1e-24||N>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&m!=de&&(s=0),d==2&&y!=-de&&(a=
0)));let S=w||P||1e3,F=Yt(S),E=rl(10,dt(F)),B=S*(w==0?e==0?.1:1:s),R=me(ta(e-B,E/10),24),K=e>=m&&(g==1||g==3&&R<=m||g==2&&
R>=m)?m:de,G=Ze(u,R<K&&e>=K?K:Dt(K,R)),J=S*(w==0?t==0?.1:1:a),W=me(_o(t+J,E/10),24),M=t<=y&&(d==1||d==3&&W>=y||d==2&&W<=
y)?y:-de,Q=Dt(h,W>M&&t<=M?M:Ze(M,W));return G==Q&&G==0&&(Q=100),[G,Q]}var Iu=new Intl.NumberFormat(cl?Du.language:"en-US"),
Pr=e=>Iu.format(e),mt=Math,co=mt.PI,De=mt.abs,dt=mt.floor,Ce=mt.round,St=mt.ceil,Dt=mt.min,Ze=mt.max,rl=mt.pow,ki=mt.sign,
Yt=mt.log10,Qi=mt.log2,$u=(e,t=1)=>mt.sinh(e)*t,pr=(e,t=1)=>mt.asinh(e/t),de=1/0;function xi(e){return(Yt((e^e>>31)-(e>>
31))|0)+1}function wr(e,t,n){return Dt(Ze(e,t),n)}function Zi(e){return typeof e=="function"}function ee(e){return Zi(e)?
e:()=>e}var Wu=()=>{},Xi=e=>e,ea=(e,t)=>t,zu=e=>null,Ti=e=>!0,Mi=(e,t)=>e==t,Uu=/\\.\\d*?(?=9{6,}|0{6,})/gm,Tn=e=>{if(la(e)||
an.has(e))return e;let t=\`\${e}\`,n=t.match(Uu);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,s]=t.
split("e");return+\`\${Tn(o)}e\${s}\`}return me(e,l)};function bn(e,t){return Tn(me(Tn(e/t))*t)}function _o(e,t){return Tn(St(
Tn(e/t))*t)}function ta(e,t){return Tn(dt(Tn(e/t))*t)}function me(e,t=0){if(la(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);
return Ce(l)/n}var an=new Map;function na(e){return((""+e).split(".")[1]||"").length}function Pl(e,t,n,l){let o=[],s=l.map(
na);for(let a=t;a<n;a++){let u=De(a),h=me(rl(e,a),u);for(let m=0;m<l.length;m++){let y=e==10?+\`\${l[m]}e\${a}\`:l[m]*h,g=(a>=
0?0:u)+(a>=s[m]?0:s[m]),d=e==10?y:me(y,g);o.push(d),an.set(d,g)}}return o}var Ll={},Cr=[],sl=[null,null],sn=Array.isArray,
la=Number.isInteger,Bu=e=>e===void 0;function Ei(e){return typeof e=="string"}function go(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Gu(e){return e!=null&&typeof e=="object"}var ju=Object.getPrototypeOf(
Uint8Array),oa="__proto__";function il(e,t=go){let n;if(sn(e)){let l=e.find(o=>o!=null);if(sn(l)||t(l)){n=Array(e.length);
for(let o=0;o<e.length;o++)n[o]=il(e[o],t)}else n=e.slice()}else if(e instanceof ju)n=e.slice();else if(t(e)){n={};for(let l in e)
l!=oa&&(n[l]=il(e[l],t))}else n=e;return n}function Re(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)
o!=oa&&(go(e[o])?Re(e[o],il(l[o])):e[o]=il(l[o]))}return e}var qu=0,Ku=1,Yu=2;function Ju(e,t,n){for(let l=0,o,s=-1;l<t.
length;l++){let a=t[l];if(a>s){for(o=a-1;o>=0&&e[o]==null;)e[o--]=null;for(o=a+1;o<n&&e[o]==null;)e[s=o++]=null}}}function Qu(e,t){
if(ef(e)){let a=e[0].slice();for(let u=1;u<e.length;u++)a.push(...e[u].slice(1));return tf(a[0])||(a=Xu(a)),a}let n=new Set;
for(let a=0;a<e.length;a++){let h=e[a][0],m=h.length;for(let y=0;y<m;y++)n.add(h[y])}let l=[Array.from(n).sort((a,u)=>a-
u)],o=l[0].length,s=new Map;for(let a=0;a<o;a++)s.set(l[0][a],a);for(let a=0;a<e.length;a++){let u=e[a],h=u[0];for(let m=1;m<
u.length;m++){let y=u[m],g=Array(o).fill(void 0),d=t?t[a][m]:Ku,w=[];for(let x=0;x<y.length;x++){let P=y[x],D=s.get(h[x]);
P===null?d!=qu&&(g[D]=P,d==Yu&&w.push(D)):g[D]=P}Ju(g,w,o),l.push(g)}}return l}var Zu=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function Xu(e){let t=e[0],n=t.length,l=Array(n);for(let s=0;s<l.length;s++)l[s]=s;l.sort(
(s,a)=>t[s]-t[a]);let o=[];for(let s=0;s<e.length;s++){let a=e[s],u=Array(n);for(let h=0;h<n;h++)u[h]=a[l[h]];o.push(u)}
return o}function ef(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=
t){for(let s=0;s<n;s++)if(o[s]!=t[s])return!1}}return!0}function tf(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-
1;for(;l<=o&&e[l]==null;)l++;for(;o>=l&&e[o]==null;)o--;if(o<=l)return!0;let s=Ze(1,dt((o-l+1)/t));for(let a=e[l],u=l+s;u<=
o;u+=s){let h=e[u];if(h!=null){if(h<=a)return!1;a=h}}return!0}var ra=["January","February","March","April","May","June",
"July","August","September","October","November","December"],sa=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function ia(e){return e.slice(0,3)}var nf=sa.map(ia),lf=ra.map(ia),of={MMMM:ra,MMM:lf,WWWW:sa,WWW:nf};function Tl(e){
return(e<10?"0":"")+e}function rf(e){return(e<10?"00":e<100?"0":"")+e}var sf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Tl(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>Tl(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Tl(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Tl(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>Tl(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>rf(e.getMilliseconds())};function Dr(e,t){t=t||of;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;for(;o=l.exec(
e);)n.push(o[0][0]=="{"?sf[o[1]]:o[0]);return s=>{let a="";for(let u=0;u<n.length;u++)a+=typeof n[u]=="string"?n[u]:n[u](
s,t);return a}}var af=new Intl.DateTimeFormat().resolvedOptions().timeZone;function cf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==af?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var aa=e=>e%1==0,po=[1,2,2.5,5],uf=Pl(10,-32,0,po),ca=Pl(10,0,32,po),ff=ca.filter(aa),Sn=uf.concat(
ca),Or=\`
\`,ua="{YYYY}",Ai=Or+ua,fa="{M}/{D}",Al=Or+fa,io=Al+"/{YY}",pa="{aa}",pf="{h}:{mm}",ll=pf+pa,Ri=Or+ll,Li=":{ss}",ce=null;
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
(M-fe)/D,3)*te>=.7&&S.push(M)}else S.push(M)}return S}}return[h,m,y]}var[df,mf,hf]=da(1),[_f,gf,yf]=da(.001);Pl(2,-53,53,
[1]);function Pi(e,t){return e.map(n=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Ci(e,t){return(n,l,o,s,a)=>{
let u=t.find(x=>a>=x[0])||t[t.length-1],h,m,y,g,d,w;return l.map(x=>{let P=e(x),D=P.getFullYear(),N=P.getMonth(),S=P.getDate(),
F=P.getHours(),E=P.getMinutes(),B=P.getSeconds(),R=D!=h&&u[2]||N!=m&&u[3]||S!=y&&u[4]||F!=g&&u[5]||E!=d&&u[6]||B!=w&&u[7]||
u[1];return h=D,m=N,y=S,g=F,d=E,w=B,R(P)})}}function vf(e,t){let n=Dr(t);return(l,o,s,a,u)=>o.map(h=>n(e(h)))}function dr(e,t,n){
return new Date(e,t,n)}function Di(e,t){return t(e)}var wf="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Oi(e,t){return(n,l,o,s)=>s==
null?Er:t(e(l))}function bf(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function Sf(e,t){return e.series[t].fill(e,t)}var kf={show:!0,live:!0,isolate:!1,mount:Wu,markers:{show:!0,width:2,stroke:bf,
fill:Sf,dash:"solid"},idx:null,idxs:null,values:[]};function xf(e,t){let n=e.cursor.points,l=bt(),o=n.size(e,t);ve(l,Ml,
o),ve(l,El,o);let s=o/-2;ve(l,"marginLeft",s),ve(l,"marginTop",s);let a=n.width(e,t,o);return a&&ve(l,"borderWidth",a),l}
function Tf(e,t){let n=e.series[t].points;return n._fill||n._stroke}function Mf(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function Ef(e,t){return e.series[t].points.size}var mr=[0,0];function Af(e,t,n){return mr[0]=t,mr[1]=n,mr}function ao(e,t,n,l=!0){
return o=>{o.button==0&&(!l||o.target==t)&&n(o)}}function hr(e,t,n,l=!0){return o=>{(!l||o.target==t)&&n(o)}}var Rf={show:!0,
x:!0,y:!0,lock:!1,move:Af,points:{one:!1,show:xf,size:Ef,width:0,stroke:Mf,fill:Tf},bind:{mousedown:ao,mouseup:ao,click:ao,
dblclick:ao,mousemove:hr,mouseleave:hr,mouseenter:hr},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},ma={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Nr=Re({},ma,
{filter:ea}),ha=Re({},Nr,{size:10}),_a=Re({},ma,{show:!1}),Fr='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
ga="bold "+Fr,ya=1.5,Ni={show:!0,scale:"x",stroke:Mr,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:ga,
side:2,grid:Nr,ticks:ha,border:_a,font:Fr,lineGap:ya,rotate:0},Lf="Value",Pf="Time",Fi={show:!0,scale:"x",auto:!1,sorted:1,
min:de,max:-de,idxs:[]};function Cf(e,t,n,l,o){return t.map(s=>s==null?"":Pr(s))}function Df(e,t,n,l,o,s,a){let u=[],h=an.
get(o)||0;n=a?n:me(_o(n,o),h);for(let m=n;m<=l;m=me(m+o,h))u.push(Object.is(m,-0)?0:m);return u}function br(e,t,n,l,o,s,a){
let u=[],h=e.scales[e.axes[t].scale].log,m=h==10?Yt:Qi,y=dt(m(n));o=rl(h,y),h==10&&(o=Sn[Ct(o,Sn)]);let g=n,d=o*h;h==10&&
(d=Sn[Ct(d,Sn)]);do u.push(g),g=g+o,h==10&&!an.has(g)&&(g=me(g,an.get(o))),g>=d&&(o=g,d=o*h,h==10&&(d=Sn[Ct(d,Sn)]));while(g<=
l);return u}function Of(e,t,n,l,o,s,a){let h=e.scales[e.axes[t].scale].asinh,m=l>h?br(e,t,Ze(h,n),l,o):[h],y=l>=0&&n<=0?
[0]:[];return(n<-h?br(e,t,Ze(h,-l),-n,o):[h]).reverse().map(d=>-d).concat(y,m)}var va=/./,Nf=/[12357]/,Ff=/[125]/,Hi=/1/,
Sr=(e,t,n,l)=>e.map((o,s)=>t==4&&o==0||s%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function Hf(e,t,n,l,o){let s=e.
axes[n],a=s.scale,u=e.scales[a],h=e.valToPos,m=s._space,y=h(10,a),g=h(9,a)-y>=m?va:h(7,a)-y>=m?Nf:h(5,a)-y>=m?Ff:Hi;if(g==
Hi){let d=De(h(1,a)-y);if(d<m)return Sr(t.slice().reverse(),u.distr,g,St(m/d)).reverse()}return Sr(t,u.distr,g,1)}function Vf(e,t,n,l,o){
let s=e.axes[n],a=s.scale,u=s._space,h=e.valToPos,m=De(h(1,a)-h(2,a));return m<u?Sr(t.slice().reverse(),3,va,St(u/m)).reverse():
t}function If(e,t,n,l){return l==null?Er:t==null?"":Pr(t)}var Vi={show:!0,scale:"y",stroke:Mr,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:ga,side:3,grid:Nr,ticks:ha,border:_a,font:Fr,lineGap:ya,rotate:0};function $f(e,t){let n=3+
(e||1)*2;return me(n*t,3)}function Wf(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],s=e.valToPos(o[l[0]],n,!0),a=e.valToPos(
o[l[1]],n,!0),u=De(a-s),h=e.series[t],m=u/(h.points.space*ie);return l[1]-l[0]<=m}var Ii={scale:null,auto:!0,sorted:0,min:de,
max:-de},wa=(e,t,n,l,o)=>o,$i={show:!0,auto:!0,sorted:0,gaps:wa,alpha:1,facets:[Re({},Ii,{scale:"x"}),Re({},Ii,{scale:"y"})]},
Wi={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:wa,alpha:1,points:{show:Wf,filter:null},values:null,min:de,max:-de,
idxs:[],path:null,clip:null};function zf(e,t,n,l,o){return n/10}var ba={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Uf=Re({},ba,{time:!1,ori:1}),zi={};function Sa(e,t){let n=zi[e];return n||(n={key:e,plots:[],sub(l){
n.plots.push(l)},unsub(l){n.plots=n.plots.filter(o=>o!=l)},pub(l,o,s,a,u,h,m){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
o&&n.plots[y].pub(l,o,s,a,u,h,m)}},e!=null&&(zi[e]=n)),n}var al=1,kr=2;function Mn(e,t,n){let l=e.mode,o=e.series[t],s=l==
2?e._data[t]:e._data,a=e.scales,u=e.bbox,h=s[0],m=l==2?s[1]:s[t],y=l==2?a[o.facets[0].scale]:a[e.series[0].scale],g=l==2?
a[o.facets[1].scale]:a[o.scale],d=u.left,w=u.top,x=u.width,P=u.height,D=e.valToPosH,N=e.valToPosV;return y.ori==0?n(o,h,
m,y,g,D,N,d,w,x,P,vo,ul,bo,xa,Ma):n(o,h,m,y,g,N,D,w,d,P,x,wo,fl,Ir,Ta,Ea)}function Hr(e,t){let n=0,l=0,o=re(e.bands,Cr);
for(let s=0;s<o.length;s++){let a=o[s];a.series[0]==t?n=a.dir:a.series[1]==t&&(a.dir==1?l|=1:l|=2)}return[n,l==1?-1:l==2?
1:l==3?2:0]}function Bf(e,t,n,l,o){let s=e.mode,a=e.series[t],u=s==2?a.facets[1].scale:a.scale,h=e.scales[u];return o==-1?
h.min:o==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Jt(e,t,n,l,o,s){return Mn(e,t,(a,u,h,m,y,g,d,w,x,P,D)=>{let N=a.
pxRound,S=m.dir*(m.ori==0?1:-1),F=m.ori==0?ul:fl,E,B;S==1?(E=n,B=l):(E=l,B=n);let R=N(g(u[E],m,P,w)),K=N(d(h[E],y,D,x)),
G=N(g(u[B],m,P,w)),J=N(d(s==1?y.max:y.min,y,D,x)),W=new Path2D(o);return F(W,G,J),F(W,R,J),F(W,R,K),W})}function yo(e,t,n,l,o,s){
let a=null;if(e.length>0){a=new Path2D;let u=t==0?bo:Ir,h=n;for(let g=0;g<e.length;g++){let d=e[g];if(d[1]>d[0]){let w=d[0]-
h;w>0&&u(a,h,l,w,l+s),h=d[1]}}let m=n+o-h,y=10;m>0&&u(a,h,l-y/2,m,l+s+y)}return a}function Gf(e,t,n){let l=e[e.length-1];
l&&l[0]==t?l[1]=n:e.push([t,n])}function Vr(e,t,n,l,o,s,a){let u=[],h=e.length;for(let m=o==1?n:l;m>=n&&m<=l;m+=o)if(t[m]===
null){let g=m,d=m;if(o==1)for(;++m<=l&&t[m]===null;)d=m;else for(;--m>=n&&t[m]===null;)d=m;let w=s(e[g]),x=d==g?w:s(e[d]),
P=g-o;w=a<=0&&P>=0&&P<h?s(e[P]):w;let N=d+o;x=a>=0&&N>=0&&N<h?s(e[N]):x,x>=w&&u.push([w,x])}return u}function Ui(e){return e==
0?Xi:e==1?Ce:t=>bn(t,e)}function ka(e){let t=e==0?vo:wo,n=e==0?(o,s,a,u,h,m)=>{o.arcTo(s,a,u,h,m)}:(o,s,a,u,h,m)=>{o.arcTo(
a,s,h,u,m)},l=e==0?(o,s,a,u,h)=>{o.rect(s,a,u,h)}:(o,s,a,u,h)=>{o.rect(a,s,h,u)};return(o,s,a,u,h,m=0,y=0)=>{m==0&&y==0?
l(o,s,a,u,h):(m=Dt(m,u/2,h/2),y=Dt(y,u/2,h/2),t(o,s+m,a),n(o,s+u,a,s+u,a+h,m),n(o,s+u,a+h,s,a+h,y),n(o,s,a+h,s,a,y),n(o,
s,a,s+u,a,m),o.closePath())}}var vo=(e,t,n)=>{e.moveTo(t,n)},wo=(e,t,n)=>{e.moveTo(n,t)},ul=(e,t,n)=>{e.lineTo(t,n)},fl=(e,t,n)=>{
e.lineTo(n,t)},bo=ka(0),Ir=ka(1),xa=(e,t,n,l,o,s)=>{e.arc(t,n,l,o,s)},Ta=(e,t,n,l,o,s)=>{e.arc(n,t,l,o,s)},Ma=(e,t,n,l,o,s,a)=>{
e.bezierCurveTo(t,n,l,o,s,a)},Ea=(e,t,n,l,o,s,a)=>{e.bezierCurveTo(n,t,o,l,a,s)};function Aa(e){return(t,n,l,o,s)=>Mn(t,
n,(a,u,h,m,y,g,d,w,x,P,D)=>{let{pxRound:N,points:S}=a,F,E;m.ori==0?(F=vo,E=xa):(F=wo,E=Ta);let B=me(S.width*ie,3),R=(S.size-
S.width)/2*ie,K=me(R*2,3),G=new Path2D,J=new Path2D,{left:W,top:M,width:Q,height:H}=t.bbox;bo(J,W-K,M-K,Q+K*2,H+K*2);let j=z=>{
if(h[z]!=null){let te=N(g(u[z],m,P,w)),$=N(d(h[z],y,D,x));F(G,te+R,$),E(G,te,$,R,0,co*2)}};if(s)s.forEach(j);else for(let z=l;z<=
o;z++)j(z);return{stroke:B>0?G:null,fill:G,clip:J,flags:al|kr}})}function Ra(e){return(t,n,l,o,s,a)=>{l!=o&&(s!=l&&a!=l&&
e(t,n,l),s!=o&&a!=o&&e(t,n,o),e(t,n,a))}}var jf=Ra(ul),qf=Ra(fl);function La(e){let t=re(e?.alignGaps,0);return(n,l,o,s)=>Mn(
n,l,(a,u,h,m,y,g,d,w,x,P,D)=>{[o,s]=mo(h,o,s);let N=a.pxRound,S=H=>N(g(H,m,P,w)),F=H=>N(d(H,y,D,x)),E,B;m.ori==0?(E=ul,B=
jf):(E=fl,B=qf);let R=m.dir*(m.ori==0?1:-1),K={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:al},G=K.stroke,
J=!1;if(s-o>=P*4){let H=V=>n.posToVal(V,m.key,!0),j=null,z=null,te,$,Xe,we=S(u[R==1?o:s]),le=S(u[o]),fe=S(u[s]),Z=H(R==1?
le+1:fe-1);for(let V=R==1?o:s;V>=o&&V<=s;V+=R){let Le=u[V],be=(R==1?Le<Z:Le>Z)?we:S(Le),ae=h[V];be==we?ae!=null?($=ae,j==
null?(E(G,be,F($)),te=j=z=$):$<j?j=$:$>z&&(z=$)):ae===null&&(J=!0):(j!=null&&B(G,we,F(j),F(z),F(te),F($)),ae!=null?($=ae,
E(G,be,F($)),j=z=te=$):(j=z=null,ae===null&&(J=!0)),we=be,Z=H(we+R))}j!=null&&j!=z&&Xe!=we&&B(G,we,F(j),F(z),F(te),F($))}else
for(let H=R==1?o:s;H>=o&&H<=s;H+=R){let j=h[H];j===null?J=!0:j!=null&&E(G,S(u[H]),F(j))}let[M,Q]=Hr(n,l);if(a.fill!=null||
M!=0){let H=K.fill=new Path2D(G),j=a.fillTo(n,l,a.min,a.max,M),z=F(j),te=S(u[o]),$=S(u[s]);R==-1&&([$,te]=[te,$]),E(H,$,
z),E(H,te,z)}if(!a.spanGaps){let H=[];J&&H.push(...Vr(u,h,o,s,R,S,t)),K.gaps=H=a.gaps(n,l,o,s,H),K.clip=yo(H,m.ori,w,x,P,
D)}return Q!=0&&(K.band=Q==2?[Jt(n,l,o,s,G,-1),Jt(n,l,o,s,G,1)]:Jt(n,l,o,s,G,Q)),K})}function Kf(e){let t=re(e.align,1),
n=re(e.ascDesc,!1),l=re(e.alignGaps,0),o=re(e.extend,!1);return(s,a,u,h)=>Mn(s,a,(m,y,g,d,w,x,P,D,N,S,F)=>{[u,h]=mo(g,u,
h);let E=m.pxRound,{left:B,width:R}=s.bbox,K=le=>E(x(le,d,S,D)),G=le=>E(P(le,w,F,N)),J=d.ori==0?ul:fl,W={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:al},M=W.stroke,Q=d.dir*(d.ori==0?1:-1),H=G(g[Q==1?u:h]),j=K(y[Q==1?u:h]),z=j,
te=j;o&&t==-1&&(te=B,J(M,te,H)),J(M,j,H);for(let le=Q==1?u:h;le>=u&&le<=h;le+=Q){let fe=g[le];if(fe==null)continue;let Z=K(
y[le]),V=G(fe);t==1?J(M,Z,H):J(M,z,V),J(M,Z,V),H=V,z=Z}let $=z;o&&t==1&&($=B+R,J(M,$,H));let[Xe,we]=Hr(s,a);if(m.fill!=null||
Xe!=0){let le=W.fill=new Path2D(M),fe=m.fillTo(s,a,m.min,m.max,Xe),Z=G(fe);J(le,$,Z),J(le,te,Z)}if(!m.spanGaps){let le=[];
le.push(...Vr(y,g,u,h,Q,K,l));let fe=m.width*ie/2,Z=n||t==1?fe:-fe,V=n||t==-1?-fe:fe;le.forEach(Le=>{Le[0]+=Z,Le[1]+=V}),
W.gaps=le=m.gaps(s,a,u,h,le),W.clip=yo(le,d.ori,D,N,S,F)}return we!=0&&(W.band=we==2?[Jt(s,a,u,h,M,-1),Jt(s,a,u,h,M,1)]:
Jt(s,a,u,h,M,we)),W})}function Bi(e,t,n,l,o,s,a=de){if(e.length>1){let u=null;for(let h=0,m=1/0;h<e.length;h++)if(t[h]!==
void 0){if(u!=null){let y=De(e[h]-e[u]);y<m&&(m=y,a=De(n(e[h],l,o,s)-n(e[u],l,o,s)))}u=h}}return a}function Yf(e){e=e||Ll;
let t=re(e.size,[.6,de,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let s=ee(o),a=1-
t[0],u=re(t[1],de),h=re(t[2],1),m=re(e.disp,Ll),y=re(e.each,w=>{}),{fill:g,stroke:d}=m;return(w,x,P,D)=>Mn(w,x,(N,S,F,E,B,R,K,G,J,W,M)=>{
let Q=N.pxRound,H=n,j=l*ie,z=u*ie,te=h*ie,$,Xe;E.ori==0?[$,Xe]=s(w,x):[Xe,$]=s(w,x);let we=E.dir*(E.ori==0?1:-1),le=E.ori==
0?bo:Ir,fe=E.ori==0?y:(C,he,Pe,Cn,fn,Nt,pn)=>{y(C,he,Pe,fn,Cn,pn,Nt)},Z=re(w.bands,Cr).find(C=>C.series[0]==x),V=Z!=null?
Z.dir:0,Le=N.fillTo(w,x,N.min,N.max,V),qe=Q(K(Le,B,M,J)),be,ae,kt,ot=W,ke=Q(N.width*ie),Ot=!1,Gt=null,ht=null,Zt=null,Rn=null;
g!=null&&(ke==0||d!=null)&&(Ot=!0,Gt=g.values(w,x,P,D),ht=new Map,new Set(Gt).forEach(C=>{C!=null&&ht.set(C,new Path2D)}),
ke>0&&(Zt=d.values(w,x,P,D),Rn=new Map,new Set(Zt).forEach(C=>{C!=null&&Rn.set(C,new Path2D)})));let{x0:Ln,size:pl}=m;if(Ln!=
null&&pl!=null){H=1,S=Ln.values(w,x,P,D),Ln.unit==2&&(S=S.map(Pe=>w.posToVal(G+Pe*W,E.key,!0)));let C=pl.values(w,x,P,D);
pl.unit==2?ae=C[0]*W:ae=R(C[0],E,W,G)-R(0,E,W,G),ot=Bi(S,F,R,E,W,G,ot),kt=ot-ae+j}else ot=Bi(S,F,R,E,W,G,ot),kt=ot*a+j,ae=
ot-kt;kt<1&&(kt=0),ke>=ae/2&&(ke=0),kt<5&&(Q=Xi);let Dl=kt>0,cn=ot-kt-(Dl?ke:0);ae=Q(wr(cn,te,z)),be=(H==0?ae/2:H==we?0:
ae)-H*we*((H==0?j/2:0)+(Dl?ke/2:0));let Ke={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Pn=Ot?null:new Path2D,
jt=null;if(Z!=null)jt=w.data[Z.series[1]];else{let{y0:C,y1:he}=m;C!=null&&he!=null&&(F=he.values(w,x,P,D),jt=C.values(w,
x,P,D))}let un=$*ae,Y=Xe*ae;for(let C=we==1?P:D;C>=P&&C<=D;C+=we){let he=F[C];if(he==null)continue;if(jt!=null){let et=jt[C]??
0;if(he-et==0)continue;qe=K(et,B,M,J)}let Pe=E.distr!=2||m!=null?S[C]:C,Cn=R(Pe,E,W,G),fn=K(re(he,Le),B,M,J),Nt=Q(Cn-be),
pn=Q(Ze(fn,qe)),rt=Q(Dt(fn,qe)),_t=pn-rt;if(he!=null){let et=he<0?Y:un,xt=he<0?un:Y;Ot?(ke>0&&Zt[C]!=null&&le(Rn.get(Zt[C]),
Nt,rt+dt(ke/2),ae,Ze(0,_t-ke),et,xt),Gt[C]!=null&&le(ht.get(Gt[C]),Nt,rt+dt(ke/2),ae,Ze(0,_t-ke),et,xt)):le(Pn,Nt,rt+dt(
ke/2),ae,Ze(0,_t-ke),et,xt),fe(w,x,C,Nt-ke/2,rt,ae+ke,_t)}}return ke>0?Ke.stroke=Ot?Rn:Pn:Ot||(Ke._fill=N.width==0?N._fill:
N._stroke??N._fill,Ke.width=0),Ke.fill=Ot?ht:Pn,Ke})}function Jf(e,t){let n=re(t?.alignGaps,0);return(l,o,s,a)=>Mn(l,o,(u,h,m,y,g,d,w,x,P,D,N)=>{
[s,a]=mo(m,s,a);let S=u.pxRound,F=$=>S(d($,y,D,x)),E=$=>S(w($,g,N,P)),B,R,K;y.ori==0?(B=vo,K=ul,R=Ma):(B=wo,K=fl,R=Ea);let G=y.
dir*(y.ori==0?1:-1),J=F(h[G==1?s:a]),W=J,M=[],Q=[];for(let $=G==1?s:a;$>=s&&$<=a;$+=G)if(m[$]!=null){let we=h[$],le=F(we);
M.push(W=le),Q.push(E(m[$]))}let H={stroke:e(M,Q,B,K,R,S),fill:null,clip:null,band:null,gaps:null,flags:al},j=H.stroke,[
z,te]=Hr(l,o);if(u.fill!=null||z!=0){let $=H.fill=new Path2D(j),Xe=u.fillTo(l,o,u.min,u.max,z),we=E(Xe);K($,W,we),K($,J,
we)}if(!u.spanGaps){let $=[];$.push(...Vr(h,m,s,a,G,F,n)),H.gaps=$=u.gaps(l,o,s,a,$),H.clip=yo($,y.ori,x,P,D,N)}return te!=
0&&(H.band=te==2?[Jt(l,o,s,a,j,-1),Jt(l,o,s,a,j,1)]:Jt(l,o,s,a,j,te)),H})}function Qf(e){return Jf(Zf,e)}function Zf(e,t,n,l,o,s){
let a=e.length;if(a<2)return null;let u=new Path2D;if(n(u,e[0],t[0]),a==2)l(u,e[1],t[1]);else{let h=Array(a),m=Array(a-1),
y=Array(a-1),g=Array(a-1);for(let d=0;d<a-1;d++)y[d]=t[d+1]-t[d],g[d]=e[d+1]-e[d],m[d]=y[d]/g[d];h[0]=m[0];for(let d=1;d<
a-1;d++)m[d]===0||m[d-1]===0||m[d-1]>0!=m[d]>0?h[d]=0:(h[d]=3*(g[d-1]+g[d])/((2*g[d]+g[d-1])/m[d-1]+(g[d]+2*g[d-1])/m[d]),
isFinite(h[d])||(h[d]=0));h[a-1]=m[a-2];for(let d=0;d<a-1;d++)o(u,e[d]+g[d]/3,t[d]+h[d]*g[d]/3,e[d+1]-g[d]/3,t[d+1]-h[d+
1]*g[d]/3,e[d+1],t[d+1])}return u}var xr=new Set;function Gi(){for(let e of xr)e.syncRect(!0)}cl&&(xn(Pu,ol,Gi),xn(Cu,ol,
Gi,!0),xn(uo,ol,()=>{Ge.pxRatio=ie}));var Xf=La(),ep=Aa();function ji(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((s,a)=>Tr(s,a,t,n))}function tp(e,t){return e.map((n,l)=>l==0?{}:Re({},t,n))}function Tr(e,t,n,l){
return Re({},t==0?n:l,e)}function Pa(e,t,n){return t==null?sl:[t,n]}var np=Pa;function lp(e,t,n){return t==null?sl:fo(t,
n,Lr,!0)}function Ca(e,t,n,l){return t==null?sl:ho(t,n,e.scales[l].log,!1)}var op=Ca;function Da(e,t,n,l){return t==null?
sl:Rr(t,n,e.scales[l].log,!1)}var rp=Da;function sp(e,t,n,l,o){let s=Ze(xi(e),xi(t)),a=t-e,u=Ct(o/l*a,n);do{let h=n[u],m=l*
h/a;if(m>=o&&s+(h<5?an.get(h):0)<=17)return[h,m]}while(++u<n.length);return[0,0]}function qi(e){let t,n;return e=e.replace(
/(\\d+)px/,(l,o)=>(t=Ce((n=+o)*ie))+"px"),[e,t,n]}function ip(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=me(t[2]*ie,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ge(e,t,n){let l={mode:re(e.mode,1)},o=l.mode;function s(r,i,f,p){
let _=i.valToPct(r);return p+f*(i.dir==-1?1-_:_)}function a(r,i,f,p){let _=i.valToPct(r);return p+f*(i.dir==-1?_:1-_)}function u(r,i,f,p){
return i.ori==0?s(r,i,f,p):a(r,i,f,p)}l.valToPosH=s,l.valToPosV=a;let h=!1;l.status=0;let m=l.root=bt(du);if(e.id!=null&&
(m.id=e.id),pt(m,e.class),e.title){let r=bt(_u,m);r.textContent=e.title}let y=Pt("canvas"),g=l.ctx=y.getContext("2d"),d=bt(
gu,m);xn("click",d,r=>{r.target===x&&(_e!=Un||Se!=Bn)&&ze.click(l,r)},!0);let w=l.under=bt(yu,d);d.appendChild(y);let x=l.
over=bt(vu,d);e=il(e);let P=+re(e.pxAlign,1),D=Ui(P);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(l,e)||e)});let N=e.ms||
.001,S=l.series=o==1?ji(e.series||[],Fi,Wi,!1):tp(e.series||[null],$i),F=l.axes=ji(e.axes||[],Ni,Vi,!0),E=l.scales={},B=l.
bands=e.bands||[];B.forEach(r=>{r.fill=ee(r.fill||null),r.dir=re(r.dir,-1)});let R=o==2?S[1].facets[0].scale:S[0].scale,
K={axes:uc,series:rc},G=(e.drawOrder||["axes","series"]).map(r=>K[r]);function J(r){let i=r.distr==3?f=>Yt(f>0?f:r.clamp(
l,f,r.min,r.max,r.key)):r.distr==4?f=>pr(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let p=i(f),{_min:_,_max:v}=r,
b=v-_;return(p-_)/b}}function W(r){let i=E[r];if(i==null){let f=(e.scales||Ll)[r]||Ll;if(f.from!=null){W(f.from);let p=Re(
{},E[f.from],f,{key:r});p.valToPct=J(p),E[r]=p}else{i=E[r]=Re({},r==R?ba:Uf,f),i.key=r;let p=i.time,_=i.range,v=sn(_);if((r!=
R||o==2&&!p)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?bi:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?bi:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&go(_))){let b=_;_=(k,T,A)=>T==null?sl:fo(T,A,b)}i.range=ee(_||(p?np:r==R?i.distr==3?op:i.
distr==4?rp:Pa:i.distr==3?Ca:i.distr==4?Da:lp)),i.auto=ee(v?!1:i.auto),i.clamp=ee(i.clamp||zf),i._min=i._max=null,i.valToPct=
J(i)}}}W("x"),W("y"),o==1&&S.forEach(r=>{W(r.scale)}),F.forEach(r=>{W(r.scale)});for(let r in e.scales)W(r);let M=E[R],Q=M.
distr,H,j;M.ori==0?(pt(m,mu),H=s,j=a):(pt(m,hu),H=a,j=s);let z={};for(let r in E){let i=E[r];(i.min!=null||i.max!=null)&&
(z[r]={min:i.min,max:i.max},i.min=i.max=null)}let te=e.tzDate||(r=>new Date(Ce(r/N))),$=e.fmtDate||Dr,Xe=N==1?hf(te):yf(
te),we=Ci(te,Pi(N==1?mf:gf,$)),le=Oi(te,Di(wf,$)),fe=[],Z=l.legend=Re({},kf,e.legend),V=l.cursor=Re({},Rf,{drag:{y:o==2}},
e.cursor),Le=Z.show,qe=V.show,be=Z.markers;Z.idxs=fe,be.width=ee(be.width),be.dash=ee(be.dash),be.stroke=ee(be.stroke),be.
fill=ee(be.fill);let ae,kt,ot,ke=[],Ot=[],Gt,ht=!1,Zt={};if(Z.live){let r=S[1]?S[1].values:null;ht=r!=null,Gt=ht?r(l,1,0):
{_:0};for(let i in Gt)Zt[i]=Er}if(Le)if(ae=Pt("table",Tu,m),ot=Pt("tbody",null,ae),Z.mount(l,ae),ht){kt=Pt("thead",null,
ae,ot);let r=Pt("tr",null,kt);Pt("th",null,r);for(var Rn in Gt)Pt("th",ai,r).textContent=Rn}else pt(ae,Eu),Z.live&&pt(ae,
Mu);let Ln={show:!0},pl={show:!1};function Dl(r,i){if(i==0&&(ht||!Z.live||o==2))return sl;let f=[],p=Pt("tr",Au,ot,ot.childNodes[i]);
pt(p,r.class),r.show||pt(p,kn);let _=Pt("th",null,p);if(be.show){let k=bt(Ru,_);if(i>0){let T=be.width(l,i);T&&(k.style.
border=T+"px "+be.dash(l,i)+" "+be.stroke(l,i)),k.style.background=be.fill(l,i)}}let v=bt(ai,_);r.label instanceof HTMLElement?
v.appendChild(r.label):v.textContent=r.label,i>0&&(be.show||(v.style.color=r.width>0?be.stroke(l,i):be.fill(l,i)),Ke("cl\\
ick",_,k=>{if(V._lock)return;mn(k);let T=S.indexOf(r);if((k.ctrlKey||k.metaKey)!=Z.isolate){let A=S.some((L,O)=>O>0&&O!=
T&&L.show);S.forEach((L,O)=>{O>0&&Ht(O,A?O==T?Ln:pl:Ln,!0,Ee.setSeries)})}else Ht(T,{show:!r.show},!0,Ee.setSeries)},!1),
On&&Ke(pi,_,k=>{V._lock||(mn(k),Ht(S.indexOf(r),jn,!0,Ee.setSeries))},!1));for(var b in Gt){let k=Pt("td",Lu,p);k.textContent=
"--",f.push(k)}return[p,f]}let cn=new Map;function Ke(r,i,f,p=!0){let _=cn.get(i)||{},v=V.bind[r](l,i,f,p);v&&(xn(r,i,_[r]=
v),cn.set(i,_))}function Pn(r,i,f){let p=cn.get(i)||{};for(let _ in p)(r==null||_==r)&&(vr(_,i,p[_]),delete p[_]);r==null&&
cn.delete(i)}let jt=0,un=0,Y=0,C=0,he=0,Pe=0,Cn=he,fn=Pe,Nt=Y,pn=C,rt=0,_t=0,et=0,xt=0;l.bbox={};let ko=!1,Ol=!1,Dn=!1,dn=!1,
Nl=!1,gt=!1;function xo(r,i,f){(f||r!=l.width||i!=l.height)&&zr(r,i),In(!1),Dn=!0,Ol=!0,$n()}function zr(r,i){l.width=jt=
Y=r,l.height=un=C=i,he=Pe=0,Za(),Xa();let f=l.bbox;rt=f.left=bn(he*ie,.5),_t=f.top=bn(Pe*ie,.5),et=f.width=bn(Y*ie,.5),xt=
f.height=bn(C*ie,.5)}let Ya=3;function Ja(){let r=!1,i=0;for(;!r;){i++;let f=ac(i),p=cc(i);r=i==Ya||f&&p,r||(zr(l.width,
l.height),Ol=!0)}}function Qa({width:r,height:i}){xo(r,i)}l.setSize=Qa;function Za(){let r=!1,i=!1,f=!1,p=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:k}=_,T=b%2,A=_.label!=null?_.labelSize:0,L=k+A;L>0&&(T?(Y-=L,b==3?(he+=L,p=!0):f=!0):
(C-=L,b==0?(Pe+=L,r=!0):i=!0))}}),hn[0]=r,hn[1]=f,hn[2]=i,hn[3]=p,Y-=Xt[1]+Xt[3],he+=Xt[3],C-=Xt[2]+Xt[0],Pe+=Xt[0]}function Xa(){
let r=he+Y,i=Pe+C,f=he,p=Pe;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return i+=b,i-b;case 3:return f-=b,f+
b;case 0:return p-=b,p+b}}F.forEach((v,b)=>{if(v.show&&v._show){let k=v.side;v._pos=_(k,v._size),v.label!=null&&(v._lpos=
_(k,v.labelSize))}})}if(V.dataIdx==null){let r=V.hover,i=r.skip=new Set(r.skip??[]);i.add(void 0);let f=r.prox=ee(r.prox),
p=r.bias??=0;V.dataIdx=(_,v,b,k)=>{if(v==0)return b;let T=b,A=f(_,v,b,k)??de,L=A>=0&&A<de,O=M.ori==0?Y:C,q=V.left,se=t[0],
oe=t[v];if(i.has(oe[b])){T=null;let X=null,U=null,I;if(p==0||p==-1)for(I=b;X==null&&I-- >0;)i.has(oe[I])||(X=I);if(p==0||
p==1)for(I=b;U==null&&I++<oe.length;)i.has(oe[I])||(U=I);if(X!=null||U!=null)if(L){let ye=X==null?-1/0:H(se[X],M,O,0),xe=U==
null?1/0:H(se[U],M,O,0),Ie=q-ye,pe=xe-q;Ie<=pe?Ie<=A&&(T=X):pe<=A&&(T=U)}else T=U==null?X:X==null?U:b-X<=U-b?X:U}else L&&
De(q-H(se[b],M,O,0))>A&&(T=null);return T}}let mn=r=>{V.event=r};V.idxs=fe,V._lock=!1;let je=V.points;je.show=ee(je.show),
je.size=ee(je.size),je.stroke=ee(je.stroke),je.width=ee(je.width),je.fill=ee(je.fill);let Ft=l.focus=Re({},e.focus||{alpha:.3},
V.focus),On=Ft.prox>=0,Nn=On&&je.one,yt=[],Fn=[],Hn=[];function Ur(r,i){let f=je.show(l,i);if(f instanceof HTMLElement)return pt(
f,xu),pt(f,r.class),Bt(f,-10,-10,Y,C),x.insertBefore(f,yt[i]),f}function Br(r,i){if(o==1||i>0){let f=o==1&&E[r.scale].time,
p=r.value;r.value=f?Ei(p)?Oi(te,Di(p,$)):p||le:p||If,r.label=r.label||(f?Pf:Lf)}if(Nn||i>0){r.width=r.width==null?1:r.width,
r.paths=r.paths||Xf||zu,r.fillTo=ee(r.fillTo||Bf),r.pxAlign=+re(r.pxAlign,P),r.pxRound=Ui(r.pxAlign),r.stroke=ee(r.stroke||
null),r.fill=ee(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=$f(Ze(1,r.width),1),p=r.points=Re({},{size:f,
width:Ze(1,f*.2),stroke:r.stroke,space:f*2,paths:ep,_stroke:null,_fill:null},r.points);p.show=ee(p.show),p.filter=ee(p.filter),
p.fill=ee(p.fill),p.stroke=ee(p.stroke),p.paths=ee(p.paths),p.pxAlign=r.pxAlign}if(Le){let f=Dl(r,i);ke.splice(i,0,f[0]),
Ot.splice(i,0,f[1]),Z.values.push(null)}if(qe){fe.splice(i,0,null);let f=null;Nn?i==0&&(f=Ur(r,i)):i>0&&(f=Ur(r,i)),yt.splice(
i,0,f),Fn.splice(i,0,0),Hn.splice(i,0,0)}Ve("addSeries",i)}function ec(r,i){i=i??S.length,r=o==1?Tr(r,i,Fi,Wi):Tr(r,i,{},
$i),S.splice(i,0,r),Br(S[i],i)}l.addSeries=ec;function tc(r){if(S.splice(r,1),Le){Z.values.splice(r,1),Ot.splice(r,1);let i=ke.
splice(r,1)[0];Pn(null,i.firstChild),i.remove()}qe&&(fe.splice(r,1),yt.splice(r,1)[0].remove(),Fn.splice(r,1),Hn.splice(
r,1)),Ve("delSeries",r)}l.delSeries=tc;let hn=[!1,!1,!1,!1];function nc(r,i){if(r._show=r.show,r.show){let f=r.side%2,p=E[r.
scale];p==null&&(r.scale=f?S[1].scale:R,p=E[r.scale]);let _=p.time;r.size=ee(r.size),r.space=ee(r.space),r.rotate=ee(r.rotate),
sn(r.incrs)&&r.incrs.forEach(b=>{!an.has(b)&&an.set(b,na(b))}),r.incrs=ee(r.incrs||(p.distr==2?ff:_?N==1?df:_f:Sn)),r.splits=
ee(r.splits||(_&&p.distr==1?Xe:p.distr==3?br:p.distr==4?Of:Df)),r.stroke=ee(r.stroke),r.grid.stroke=ee(r.grid.stroke),r.
ticks.stroke=ee(r.ticks.stroke),r.border.stroke=ee(r.border.stroke);let v=r.values;r.values=sn(v)&&!sn(v[0])?ee(v):_?sn(
v)?Ci(te,Pi(v,$)):Ei(v)?vf(te,v):v||we:v||Cf,r.filter=ee(r.filter||(p.distr>=3&&p.log==10?Hf:p.distr==3&&p.log==2?Vf:ea)),
r.font=qi(r.font),r.labelFont=qi(r.labelFont),r._size=r.size(l,null,i,0),r._space=r._rotate=r._incrs=r._found=r._splits=
r._values=null,r._size>0&&(hn[i]=!0,r._el=bt(wu,d))}}function dl(r,i,f,p){let[_,v,b,k]=f,T=i%2,A=0;return T==0&&(k||v)&&
(A=i==0&&!_||i==2&&!b?Ce(Ni.size/3):0),T==1&&(_||b)&&(A=i==1&&!v||i==3&&!k?Ce(Vi.size/2):0),A}let Gr=l.padding=(e.padding||
[dl,dl,dl,dl]).map(r=>ee(re(r,dl))),Xt=l._padding=Gr.map((r,i)=>r(l,i,hn,0)),We,Oe=null,Ne=null,Fl=o==1?S[0].idxs:null,Tt=null,
ml=!1;function jr(r,i){if(t=r??[],l.data=l._data=t,o==2){We=0;for(let f=1;f<S.length;f++)We+=t[f][0].length}else{t.length==
0&&(l.data=l._data=t=[[]]),Tt=t[0],We=Tt.length;let f=t;if(Q==2){f=t.slice();let p=f[0]=Array(We);for(let _=0;_<We;_++)p[_]=
_}l._data=t=f}if(In(!0),Ve("setData"),Q==2&&(Dn=!0),i!==!1){let f=M;f.auto(l,ml)?To():tn(R,f.min,f.max),dn=dn||V.left>=0,
gt=!0,$n()}}l.setData=jr;function To(){ml=!0;let r,i;o==1&&(We>0?(Oe=Fl[0]=0,Ne=Fl[1]=We-1,r=t[0][Oe],i=t[0][Ne],Q==2?(r=
Oe,i=Ne):r==i&&(Q==3?[r,i]=ho(r,r,M.log,!1):Q==4?[r,i]=Rr(r,r,M.log,!1):M.time?i=r+Ce(86400/N):[r,i]=fo(r,i,Lr,!0))):(Oe=
Fl[0]=r=null,Ne=Fl[1]=i=null)),tn(R,r,i)}let Hl,Vn,Mo,Eo,Ao,Ro,Lo,Po,Co,tt;function qr(r,i,f,p,_,v){r??=ui,f??=Cr,p??="b\\
utt",_??=ui,v??="round",r!=Hl&&(g.strokeStyle=Hl=r),_!=Vn&&(g.fillStyle=Vn=_),i!=Mo&&(g.lineWidth=Mo=i),v!=Ao&&(g.lineJoin=
Ao=v),p!=Ro&&(g.lineCap=Ro=p),f!=Eo&&g.setLineDash(Eo=f)}function Kr(r,i,f,p){i!=Vn&&(g.fillStyle=Vn=i),r!=Lo&&(g.font=Lo=
r),f!=Po&&(g.textAlign=Po=f),p!=Co&&(g.textBaseline=Co=p)}function Do(r,i,f,p,_=0){if(p.length>0&&r.auto(l,ml)&&(i==null||
i.min==null)){let v=re(Oe,0),b=re(Ne,p.length-1),k=f.min==null?Fu(p,v,b,_,r.distr==3):[f.min,f.max];r.min=Dt(r.min,f.min=
k[0]),r.max=Ze(r.max,f.max=k[1])}}let Yr={min:null,max:null};function lc(){for(let p in E){let _=E[p];z[p]==null&&(_.min==
null||z[R]!=null&&_.auto(l,ml))&&(z[p]=Yr)}for(let p in E){let _=E[p];z[p]==null&&_.from!=null&&z[_.from]!=null&&(z[p]=Yr)}
z[R]!=null&&In(!0);let r={};for(let p in z){let _=z[p];if(_!=null){let v=r[p]=il(E[p],Gu);if(_.min!=null)Re(v,_);else if(p!=
R||o==2)if(We==0&&v.from==null){let b=v.range(l,null,null,p);v.min=b[0],v.max=b[1]}else v.min=de,v.max=-de}}if(We>0){S.forEach(
(p,_)=>{if(o==1){let v=p.scale,b=z[v];if(b==null)return;let k=r[v];if(_==0){let T=k.range(l,k.min,k.max,v);k.min=T[0],k.
max=T[1],Oe=Ct(k.min,t[0]),Ne=Ct(k.max,t[0]),Ne-Oe>1&&(t[0][Oe]<k.min&&Oe++,t[0][Ne]>k.max&&Ne--),p.min=Tt[Oe],p.max=Tt[Ne]}else
p.show&&p.auto&&Do(k,b,p,t[_],p.sorted);p.idxs[0]=Oe,p.idxs[1]=Ne}else if(_>0&&p.show&&p.auto){let[v,b]=p.facets,k=v.scale,
T=b.scale,[A,L]=t[_],O=r[k],q=r[T];O!=null&&Do(O,z[k],v,A,v.sorted),q!=null&&Do(q,z[T],b,L,b.sorted),p.min=b.min,p.max=b.
max}});for(let p in r){let _=r[p],v=z[p];if(_.from==null&&(v==null||v.min==null)){let b=_.range(l,_.min==de?null:_.min,_.
max==-de?null:_.max,p);_.min=b[0],_.max=b[1]}}}for(let p in r){let _=r[p];if(_.from!=null){let v=r[_.from];if(v.min==null)
_.min=_.max=null;else{let b=_.range(l,v.min,v.max,p);_.min=b[0],_.max=b[1]}}}let i={},f=!1;for(let p in r){let _=r[p],v=E[p];
if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Yt(v.min):b==4?pr(v.min,v.asinh):b==100?
v.fwd(v.min):v.min,v._max=b==3?Yt(v.max):b==4?pr(v.max,v.asinh):b==100?v.fwd(v.max):v.max,i[p]=f=!0}}if(f){S.forEach((p,_)=>{
o==2?_>0&&i.y&&(p._paths=null):i[p.scale]&&(p._paths=null)});for(let p in i)Dn=!0,Ve("setScale",p);qe&&V.left>=0&&(dn=gt=
!0)}for(let p in z)z[p]=null}function oc(r){let i=wr(Oe-1,0,We-1),f=wr(Ne+1,0,We-1);for(;r[i]==null&&i>0;)i--;for(;r[f]==
null&&f<We-1;)f++;return[i,f]}function rc(){if(We>0){let r=S.some(i=>i._focus)&&tt!=Ft.alpha;r&&(g.globalAlpha=tt=Ft.alpha),
S.forEach((i,f)=>{if(f>0&&i.show&&(Jr(f,!1),Jr(f,!0),i._paths==null)){let p=tt;tt!=i.alpha&&(g.globalAlpha=tt=i.alpha);let _=o==
2?[0,t[f][0].length-1]:oc(t[f]);i._paths=i.paths(l,f,_[0],_[1]),tt!=p&&(g.globalAlpha=tt=p)}}),S.forEach((i,f)=>{if(f>0&&
i.show){let p=tt;tt!=i.alpha&&(g.globalAlpha=tt=i.alpha),i._paths!=null&&Qr(f,!1);{let _=i._paths!=null?i._paths.gaps:null,
v=i.points.show(l,f,Oe,Ne,_),b=i.points.filter(l,f,v,_);(v||b)&&(i.points._paths=i.points.paths(l,f,Oe,Ne,b),Qr(f,!0))}tt!=
p&&(g.globalAlpha=tt=p),Ve("drawSeries",f)}}),r&&(g.globalAlpha=tt=1)}}function Jr(r,i){let f=i?S[r].points:S[r];f._stroke=
f.stroke(l,r),f._fill=f.fill(l,r)}function Qr(r,i){let f=i?S[r].points:S[r],{stroke:p,fill:_,clip:v,flags:b,_stroke:k=f.
_stroke,_fill:T=f._fill,_width:A=f.width}=f._paths;A=me(A*ie,3);let L=null,O=A%2/2;i&&T==null&&(T=A>0?"#fff":k);let q=f.
pxAlign==1&&O>0;if(q&&g.translate(O,O),!i){let se=rt-A/2,oe=_t-A/2,X=et+A,U=xt+A;L=new Path2D,L.rect(se,oe,X,U)}i?Oo(k,A,
f.dash,f.cap,T,p,_,b,v):sc(r,k,A,f.dash,f.cap,T,p,_,b,L,v),q&&g.translate(-O,-O)}function sc(r,i,f,p,_,v,b,k,T,A,L){let O=!1;
T!=0&&B.forEach((q,se)=>{if(q.series[0]==r){let oe=S[q.series[1]],X=t[q.series[1]],U=(oe._paths||Ll).band;sn(U)&&(U=q.dir==
1?U[0]:U[1]);let I,ye=null;oe.show&&U&&Vu(X,Oe,Ne)?(ye=q.fill(l,se)||v,I=oe._paths.clip):U=null,Oo(i,f,p,_,ye,b,k,T,A,L,
I,U),O=!0}}),O||Oo(i,f,p,_,v,b,k,T,A,L)}let Zr=al|kr;function Oo(r,i,f,p,_,v,b,k,T,A,L,O){qr(r,i,f,p,_),(T||A||O)&&(g.save(),
T&&g.clip(T),A&&g.clip(A)),O?(k&Zr)==Zr?(g.clip(O),L&&g.clip(L),Il(_,b),Vl(r,v,i)):k&kr?(Il(_,b),g.clip(O),Vl(r,v,i)):k&
al&&(g.save(),g.clip(O),L&&g.clip(L),Il(_,b),g.restore(),Vl(r,v,i)):(Il(_,b),Vl(r,v,i)),(T||A||O)&&g.restore()}function Vl(r,i,f){
f>0&&(i instanceof Map?i.forEach((p,_)=>{g.strokeStyle=Hl=_,g.stroke(p)}):i!=null&&r&&g.stroke(i))}function Il(r,i){i instanceof
Map?i.forEach((f,p)=>{g.fillStyle=Vn=p,g.fill(f)}):i!=null&&r&&g.fill(i)}function ic(r,i,f,p){let _=F[r],v;if(p<=0)v=[0,
0];else{let b=_._space=_.space(l,r,i,f,p),k=_._incrs=_.incrs(l,r,i,f,p,b);v=sp(i,f,k,p,b)}return _._found=v}function No(r,i,f,p,_,v,b,k,T,A){
let L=b%2/2;P==1&&g.translate(L,L),qr(k,b,T,A,k),g.beginPath();let O,q,se,oe,X=_+(p==0||p==3?-v:v);f==0?(q=_,oe=X):(O=_,
se=X);for(let U=0;U<r.length;U++)i[U]!=null&&(f==0?O=se=r[U]:q=oe=r[U],g.moveTo(O,q),g.lineTo(se,oe));g.stroke(),P==1&&g.
translate(-L,-L)}function ac(r){let i=!0;return F.forEach((f,p)=>{if(!f.show)return;let _=E[f.scale];if(_.min==null){f._show&&
(i=!1,f._show=!1,In(!1));return}else f._show||(i=!1,f._show=!0,In(!1));let v=f.side,b=v%2,{min:k,max:T}=_,[A,L]=ic(p,k,T,
b==0?Y:C);if(L==0)return;let O=_.distr==2,q=f._splits=f.splits(l,p,k,T,A,L,O),se=_.distr==2?q.map(I=>Tt[I]):q,oe=_.distr==
2?Tt[q[1]]-Tt[q[0]]:A,X=f._values=f.values(l,f.filter(l,se,p,L,oe),p,L,oe);f._rotate=v==2?f.rotate(l,X,p,L):0;let U=f._size;
f._size=St(f.size(l,X,p,r)),U!=null&&f._size!=U&&(i=!1)}),i}function cc(r){let i=!0;return Gr.forEach((f,p)=>{let _=f(l,
p,hn,r);_!=Xt[p]&&(i=!1),Xt[p]=_}),i}function uc(){for(let r=0;r<F.length;r++){let i=F[r];if(!i.show||!i._show)continue;
let f=i.side,p=f%2,_,v,b=i.stroke(l,r),k=f==0||f==3?-1:1,[T,A]=i._found;if(i.label!=null){let Je=i.labelGap*k,at=Ce((i._lpos+
Je)*ie);Kr(i.labelFont[0],b,"center",f==2?"top":ci),g.save(),p==1?(_=v=0,g.translate(at,Ce(_t+xt/2)),g.rotate((f==3?-co:
co)/2)):(_=Ce(rt+et/2),v=at);let yn=Zi(i.label)?i.label(l,r,T,A):i.label;g.fillText(yn,_,v),g.restore()}if(A==0)continue;
let L=E[i.scale],O=p==0?et:xt,q=p==0?rt:_t,se=i._splits,oe=L.distr==2?se.map(Je=>Tt[Je]):se,X=L.distr==2?Tt[se[1]]-Tt[se[0]]:
T,U=i.ticks,I=i.border,ye=U.show?U.size:0,xe=Ce(ye*ie),Ie=Ce((i.alignTo==2?i._size-ye-i.gap:i.gap)*ie),pe=i._rotate*-co/
180,Te=D(i._pos*ie),st=(xe+Ie)*k,Ye=Te+st;v=p==0?Ye:0,_=p==1?Ye:0;let vt=i.font[0],Mt=i.align==1?nl:i.align==2?cr:pe>0?nl:
pe<0?cr:p==0?"center":f==3?cr:nl,It=pe||p==1?"middle":f==2?"top":ci;Kr(vt,b,Mt,It);let it=i.font[1]*i.lineGap,wt=se.map(
Je=>D(u(Je,L,O,q))),Et=i._values;for(let Je=0;Je<Et.length;Je++){let at=Et[Je];if(at!=null){p==0?_=wt[Je]:v=wt[Je],at=""+
at;let yn=at.indexOf(\`
\`)==-1?[at]:at.split(/\\n/gm);for(let Qe=0;Qe<yn.length;Qe++){let gs=yn[Qe];pe?(g.save(),g.translate(_,v+Qe*it),g.rotate(
pe),g.fillText(gs,0,0),g.restore()):g.fillText(gs,_,v+Qe*it)}}}U.show&&No(wt,U.filter(l,oe,r,A,X),p,f,Te,xe,me(U.width*ie,
3),U.stroke(l,r),U.dash,U.cap);let $t=i.grid;$t.show&&No(wt,$t.filter(l,oe,r,A,X),p,p==0?2:1,p==0?_t:rt,p==0?xt:et,me($t.
width*ie,3),$t.stroke(l,r),$t.dash,$t.cap),I.show&&No([Te],[1],p==0?1:0,p==0?1:2,p==1?_t:rt,p==1?xt:et,me(I.width*ie,3),
I.stroke(l,r),I.dash,I.cap)}Ve("drawAxes")}function In(r){S.forEach((i,f)=>{f>0&&(i._paths=null,r&&(o==1?(i.min=null,i.max=
null):i.facets.forEach(p=>{p.min=null,p.max=null})))})}let $l=!1,Fo=!1,hl=[];function fc(){Fo=!1;for(let r=0;r<hl.length;r++)
Ve(...hl[r]);hl.length=0}function $n(){$l||(Zu(Xr),$l=!0)}function pc(r,i=!1){$l=!0,Fo=i,r(l),Xr(),i&&hl.length>0&&queueMicrotask(
fc)}l.batch=pc;function Xr(){if(ko&&(lc(),ko=!1),Dn&&(Ja(),Dn=!1),Ol){if(ve(w,nl,he),ve(w,"top",Pe),ve(w,Ml,Y),ve(w,El,C),
ve(x,nl,he),ve(x,"top",Pe),ve(x,Ml,Y),ve(x,El,C),ve(d,Ml,jt),ve(d,El,un),y.width=Ce(jt*ie),y.height=Ce(un*ie),F.forEach(
({_el:r,_show:i,_size:f,_pos:p,side:_})=>{if(r!=null)if(i){let v=_===3||_===0?f:0,b=_%2==1;ve(r,b?"left":"top",p-v),ve(r,
b?"width":"height",f),ve(r,b?"top":"left",b?Pe:he),ve(r,b?"height":"width",b?C:Y),yr(r,kn)}else pt(r,kn)}),Hl=Vn=Mo=Ao=Ro=
Lo=Po=Co=Eo=null,tt=1,yl(!0),he!=Cn||Pe!=fn||Y!=Nt||C!=pn){In(!1);let r=Y/Nt,i=C/pn;if(qe&&!dn&&V.left>=0){V.left*=r,V.top*=
i,Wn&&Bt(Wn,Ce(V.left),0,Y,C),zn&&Bt(zn,0,Ce(V.top),Y,C);for(let f=0;f<yt.length;f++){let p=yt[f];p!=null&&(Fn[f]*=r,Hn[f]*=
i,Bt(p,St(Fn[f]),St(Hn[f]),Y,C))}}if(ge.show&&!Nl&&ge.left>=0&&ge.width>0){ge.left*=r,ge.width*=r,ge.top*=i,ge.height*=i;
for(let f in zo)ve(Gn,f,ge[f])}Cn=he,fn=Pe,Nt=Y,pn=C}Ve("setSize"),Ol=!1}jt>0&&un>0&&(g.clearRect(0,0,y.width,y.height),
Ve("drawClear"),G.forEach(r=>r()),Ve("draw")),ge.show&&Nl&&(Wl(ge),Nl=!1),qe&&dn&&(gn(null,!0,!1),dn=!1),Z.show&&Z.live&&
gt&&($o(),gt=!1),h||(h=!0,l.status=1,Ve("ready")),ml=!1,$l=!1}l.redraw=(r,i)=>{Dn=i||!1,r!==!1?tn(R,M.min,M.max):$n()};function Ho(r,i){
let f=E[r];if(f.from==null){if(We==0){let p=f.range(l,i.min,i.max,r);i.min=p[0],i.max=p[1]}if(i.min>i.max){let p=i.min;i.
min=i.max,i.max=p}if(We>1&&i.min!=null&&i.max!=null&&i.max-i.min<1e-16)return;r==R&&f.distr==2&&We>0&&(i.min=Ct(i.min,t[0]),
i.max=Ct(i.max,t[0]),i.min==i.max&&i.max++),z[r]=i,ko=!0,$n()}}l.setScale=Ho;let Vo,Io,Wn,zn,es,ts,Un,Bn,ns,ls,_e,Se,en=!1,
ze=V.drag,Fe=ze.x,He=ze.y;qe&&(V.x&&(Vo=bt(Su,x)),V.y&&(Io=bt(ku,x)),M.ori==0?(Wn=Vo,zn=Io):(Wn=Io,zn=Vo),_e=V.left,Se=V.
top);let ge=l.select=Re({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Gn=ge.show?bt(bu,ge.over?x:w):null;function Wl(r,i){
if(ge.show){for(let f in r)ge[f]=r[f],f in zo&&ve(Gn,f,r[f]);i!==!1&&Ve("setSelect")}}l.setSelect=Wl;function dc(r){if(S[r].
show)Le&&yr(ke[r],kn);else if(Le&&pt(ke[r],kn),qe){let f=Nn?yt[0]:yt[r];f!=null&&Bt(f,-10,-10,Y,C)}}function tn(r,i,f){Ho(
r,{min:i,max:f})}function Ht(r,i,f,p){i.focus!=null&&yc(r),i.show!=null&&S.forEach((_,v)=>{v>0&&(r==v||r==null)&&(_.show=
i.show,dc(v),o==2?(tn(_.facets[0].scale,null,null),tn(_.facets[1].scale,null,null)):tn(_.scale,null,null),$n())}),f!==!1&&
Ve("setSeries",r,i),p&&vl("setSeries",l,r,i)}l.setSeries=Ht;function mc(r,i){Re(B[r],i)}function hc(r,i){r.fill=ee(r.fill||
null),r.dir=re(r.dir,-1),i=i??B.length,B.splice(i,0,r)}function _c(r){r==null?B.length=0:B.splice(r,1)}l.addBand=hc,l.setBand=
mc,l.delBand=_c;function gc(r,i){S[r].alpha=i,qe&&yt[r]!=null&&(yt[r].style.opacity=i),Le&&ke[r]&&(ke[r].style.opacity=i)}
let qt,nn,_n,jn={focus:!0};function yc(r){if(r!=_n){let i=r==null,f=Ft.alpha!=1;S.forEach((p,_)=>{if(o==1||_>0){let v=i||
_==0||_==r;p._focus=i?null:v,f&&gc(_,v?1:Ft.alpha)}}),_n=r,f&&$n()}}Le&&On&&Ke(di,ae,r=>{V._lock||(mn(r),_n!=null&&Ht(null,
jn,!0,Ee.setSeries))});function Vt(r,i,f){let p=E[i];f&&(r=r/ie-(p.ori==1?Pe:he));let _=Y;p.ori==1&&(_=C,r=_-r),p.dir==-1&&
(r=_-r);let v=p._min,b=p._max,k=r/_,T=v+(b-v)*k,A=p.distr;return A==3?rl(10,T):A==4?$u(T,p.asinh):A==100?p.bwd(T):T}function vc(r,i){
let f=Vt(r,R,i);return Ct(f,t[0],Oe,Ne)}l.valToIdx=r=>Ct(r,t[0]),l.posToIdx=vc,l.posToVal=Vt,l.valToPos=(r,i,f)=>E[i].ori==
0?s(r,E[i],f?et:Y,f?rt:0):a(r,E[i],f?xt:C,f?_t:0),l.setCursor=(r,i,f)=>{_e=r.left,Se=r.top,gn(null,i,f)};function os(r,i){
ve(Gn,nl,ge.left=r),ve(Gn,Ml,ge.width=i)}function rs(r,i){ve(Gn,"top",ge.top=r),ve(Gn,El,ge.height=i)}let _l=M.ori==0?os:
rs,gl=M.ori==1?os:rs;function wc(){if(Le&&Z.live)for(let r=o==2?1:0;r<S.length;r++){if(r==0&&ht)continue;let i=Z.values[r],
f=0;for(let p in i)Ot[r][f++].firstChild.nodeValue=i[p]}}function $o(r,i){if(r!=null&&(r.idxs?r.idxs.forEach((f,p)=>{fe[p]=
f}):Bu(r.idx)||fe.fill(r.idx),Z.idx=fe[0]),Le&&Z.live){for(let f=0;f<S.length;f++)(f>0||o==1&&!ht)&&bc(f,fe[f]);wc()}gt=
!1,i!==!1&&Ve("setLegend")}l.setLegend=$o;function bc(r,i){let f=S[r],p=r==0&&Q==2?Tt:t[r],_;ht?_=f.values(l,r,i)??Zt:(_=
f.value(l,i==null?null:p[i],r,i),_=_==null?Zt:{_}),Z.values[r]=_}function gn(r,i,f){ns=_e,ls=Se,[_e,Se]=V.move(l,_e,Se),
V.left=_e,V.top=Se,qe&&(Wn&&Bt(Wn,Ce(_e),0,Y,C),zn&&Bt(zn,0,Ce(Se),Y,C));let p,_=Oe>Ne;qt=de,nn=null;let v=M.ori==0?Y:C,
b=M.ori==1?Y:C;if(_e<0||We==0||_){p=V.idx=null;for(let k=0;k<S.length;k++){let T=yt[k];T!=null&&Bt(T,-10,-10,Y,C)}On&&Ht(
null,jn,!0,r==null&&Ee.setSeries),Z.live&&(fe.fill(p),gt=!0)}else{let k,T,A;o==1&&(k=M.ori==0?_e:Se,T=Vt(k,R),p=V.idx=Ct(
T,t[0],Oe,Ne),A=H(t[0][p],M,v,0));let L=-10,O=-10,q=0,se=0,oe=!0,X="",U="";for(let I=o==2?1:0;I<S.length;I++){let ye=S[I],
xe=fe[I],Ie=xe==null?null:o==1?t[I][xe]:t[I][1][xe],pe=V.dataIdx(l,I,p,T),Te=pe==null?null:o==1?t[I][pe]:t[I][1][pe];if(gt=
gt||Te!=Ie||pe!=xe,fe[I]=pe,I>0&&ye.show){let st=pe==null?-10:pe==p?A:H(o==1?t[0][pe]:t[I][0][pe],M,v,0),Ye=Te==null?-10:
j(Te,o==1?E[ye.scale]:E[ye.facets[1].scale],b,0);if(On&&Te!=null){let vt=M.ori==1?_e:Se,Mt=De(Ft.dist(l,I,pe,Ye,vt));if(Mt<
qt){let It=Ft.bias;if(It!=0){let it=Vt(vt,ye.scale),wt=Te>=0?1:-1,Et=it>=0?1:-1;Et==wt&&(Et==1?It==1?Te>=it:Te<=it:It==1?
Te<=it:Te>=it)&&(qt=Mt,nn=I)}else qt=Mt,nn=I}}if(gt||Nn){let vt,Mt;M.ori==0?(vt=st,Mt=Ye):(vt=Ye,Mt=st);let It,it,wt,Et,
$t,Je,at=!0,yn=je.bbox;if(yn!=null){at=!1;let Qe=yn(l,I);wt=Qe.left,Et=Qe.top,It=Qe.width,it=Qe.height}else wt=vt,Et=Mt,
It=it=je.size(l,I);if(Je=je.fill(l,I),$t=je.stroke(l,I),Nn)I==nn&&qt<=Ft.prox&&(L=wt,O=Et,q=It,se=it,oe=at,X=Je,U=$t);else{
let Qe=yt[I];Qe!=null&&(Fn[I]=wt,Hn[I]=Et,wi(Qe,It,it,at),yi(Qe,Je,$t),Bt(Qe,St(wt),St(Et),Y,C))}}}}if(Nn){let I=Ft.prox,
ye=_n==null?qt<=I:qt>I||nn!=_n;if(gt||ye){let xe=yt[0];xe!=null&&(Fn[0]=L,Hn[0]=O,wi(xe,q,se,oe),yi(xe,X,U),Bt(xe,St(L),
St(O),Y,C))}}}if(ge.show&&en)if(r!=null){let[k,T]=Ee.scales,[A,L]=Ee.match,[O,q]=r.cursor.sync.scales,se=r.cursor.drag;if(Fe=
se._x,He=se._y,Fe||He){let{left:oe,top:X,width:U,height:I}=r.select,ye=r.scales[O].ori,xe=r.posToVal,Ie,pe,Te,st,Ye,vt=k!=
null&&A(k,O),Mt=T!=null&&L(T,q);vt&&Fe?(ye==0?(Ie=oe,pe=U):(Ie=X,pe=I),Te=E[k],st=H(xe(Ie,O),Te,v,0),Ye=H(xe(Ie+pe,O),Te,
v,0),_l(Dt(st,Ye),De(Ye-st))):_l(0,v),Mt&&He?(ye==1?(Ie=oe,pe=U):(Ie=X,pe=I),Te=E[T],st=j(xe(Ie,q),Te,b,0),Ye=j(xe(Ie+pe,
q),Te,b,0),gl(Dt(st,Ye),De(Ye-st))):gl(0,b)}else Uo()}else{let k=De(ns-es),T=De(ls-ts);if(M.ori==1){let q=k;k=T,T=q}Fe=ze.
x&&k>=ze.dist,He=ze.y&&T>=ze.dist;let A=ze.uni;A!=null?Fe&&He&&(Fe=k>=A,He=T>=A,!Fe&&!He&&(T>k?He=!0:Fe=!0)):ze.x&&ze.y&&
(Fe||He)&&(Fe=He=!0);let L,O;Fe&&(M.ori==0?(L=Un,O=_e):(L=Bn,O=Se),_l(Dt(L,O),De(O-L)),He||gl(0,b)),He&&(M.ori==1?(L=Un,
O=_e):(L=Bn,O=Se),gl(Dt(L,O),De(O-L)),Fe||_l(0,v)),!Fe&&!He&&(_l(0,0),gl(0,0))}if(ze._x=Fe,ze._y=He,r==null){if(f){if(_s!=
null){let[k,T]=Ee.scales;Ee.values[0]=k!=null?Vt(M.ori==0?_e:Se,k):null,Ee.values[1]=T!=null?Vt(M.ori==1?_e:Se,T):null}vl(
ur,l,_e,Se,Y,C,p)}if(On){let k=f&&Ee.setSeries,T=Ft.prox;_n==null?qt<=T&&Ht(nn,jn,!0,k):qt>T?Ht(null,jn,!0,k):nn!=_n&&Ht(
nn,jn,!0,k)}}gt&&(Z.idx=p,$o()),i!==!1&&Ve("setCursor")}let ln=null;Object.defineProperty(l,"rect",{get(){return ln==null&&
yl(!1),ln}});function yl(r=!1){r?ln=null:(ln=x.getBoundingClientRect(),Ve("syncRect",ln))}function ss(r,i,f,p,_,v,b){V._lock||
en&&r!=null&&r.movementX==0&&r.movementY==0||(Wo(r,i,f,p,_,v,b,!1,r!=null),r!=null?gn(null,!0,!0):gn(i,!0,!1))}function Wo(r,i,f,p,_,v,b,k,T){
if(ln==null&&yl(!1),mn(r),r!=null)f=r.clientX-ln.left,p=r.clientY-ln.top;else{if(f<0||p<0){_e=-10,Se=-10;return}let[A,L]=Ee.
scales,O=i.cursor.sync,[q,se]=O.values,[oe,X]=O.scales,[U,I]=Ee.match,ye=i.axes[0].side%2==1,xe=M.ori==0?Y:C,Ie=M.ori==1?
Y:C,pe=ye?v:_,Te=ye?_:v,st=ye?p:f,Ye=ye?f:p;if(oe!=null?f=U(A,oe)?u(q,E[A],xe,0):-10:f=xe*(st/pe),X!=null?p=I(L,X)?u(se,
E[L],Ie,0):-10:p=Ie*(Ye/Te),M.ori==1){let vt=f;f=p,p=vt}}T&&(i==null||i.cursor.event.type==ur)&&((f<=1||f>=Y-1)&&(f=bn(f,
Y)),(p<=1||p>=C-1)&&(p=bn(p,C))),k?(es=f,ts=p,[Un,Bn]=V.move(l,f,p)):(_e=f,Se=p)}let zo={width:0,height:0,left:0,top:0};
function Uo(){Wl(zo,!1)}let is,as,cs,us;function fs(r,i,f,p,_,v,b){en=!0,Fe=He=ze._x=ze._y=!1,Wo(r,i,f,p,_,v,b,!0,!1),r!=
null&&(Ke(fr,_r,ps,!1),vl(fi,l,Un,Bn,Y,C,null));let{left:k,top:T,width:A,height:L}=ge;is=k,as=T,cs=A,us=L}function ps(r,i,f,p,_,v,b){
en=ze._x=ze._y=!1,Wo(r,i,f,p,_,v,b,!1,!0);let{left:k,top:T,width:A,height:L}=ge,O=A>0||L>0,q=is!=k||as!=T||cs!=A||us!=L;
if(O&&q&&Wl(ge),ze.setScale&&O&&q){let se=k,oe=A,X=T,U=L;if(M.ori==1&&(se=T,oe=L,X=k,U=A),Fe&&tn(R,Vt(se,R),Vt(se+oe,R)),
He)for(let I in E){let ye=E[I];I!=R&&ye.from==null&&ye.min!=de&&tn(I,Vt(X+U,I),Vt(X,I))}Uo()}else V.lock&&(V._lock=!V._lock,
gn(i,!0,r!=null));r!=null&&(Pn(fr,_r),vl(fr,l,_e,Se,Y,C,null))}function Sc(r,i,f,p,_,v,b){if(V._lock)return;mn(r);let k=en;
if(en){let T=!0,A=!0,L=10,O,q;M.ori==0?(O=Fe,q=He):(O=He,q=Fe),O&&q&&(T=_e<=L||_e>=Y-L,A=Se<=L||Se>=C-L),O&&T&&(_e=_e<Un?
0:Y),q&&A&&(Se=Se<Bn?0:C),gn(null,!0,!0),en=!1}_e=-10,Se=-10,fe.fill(null),gn(null,!0,!0),k&&(en=k)}function ds(r,i,f,p,_,v,b){
V._lock||(mn(r),To(),Uo(),r!=null&&vl(mi,l,_e,Se,Y,C,null))}function ms(){F.forEach(ip),xo(l.width,l.height,!0)}xn(uo,ol,
ms);let qn={};qn.mousedown=fs,qn.mousemove=ss,qn.mouseup=ps,qn.dblclick=ds,qn.setSeries=(r,i,f,p)=>{let _=Ee.match[2];f=
_(l,i,f),f!=-1&&Ht(f,p,!0,!1)},qe&&(Ke(fi,x,fs),Ke(ur,x,ss),Ke(pi,x,r=>{mn(r),yl(!1)}),Ke(di,x,Sc),Ke(mi,x,ds),xr.add(l),
l.syncRect=yl);let zl=l.hooks=e.hooks||{};function Ve(r,i,f){Fo?hl.push([r,i,f]):r in zl&&zl[r].forEach(p=>{p.call(null,
l,i,f)})}(e.plugins||[]).forEach(r=>{for(let i in r.hooks)zl[i]=(zl[i]||[]).concat(r.hooks[i])});let hs=(r,i,f)=>f,Ee=Re(
{key:null,setSeries:!1,filters:{pub:Ti,sub:Ti},scales:[R,S[1]?S[1].scale:null],match:[Mi,Mi,hs],values:[null,null]},V.sync);
Ee.match.length==2&&Ee.match.push(hs),V.sync=Ee;let _s=Ee.key,Bo=Sa(_s);function vl(r,i,f,p,_,v,b){Ee.filters.pub(r,i,f,
p,_,v,b)&&Bo.pub(r,i,f,p,_,v,b)}Bo.sub(l);function kc(r,i,f,p,_,v,b){Ee.filters.sub(r,i,f,p,_,v,b)&&qn[r](null,i,f,p,_,v,
b)}l.pub=kc;function xc(){Bo.unsub(l),xr.delete(l),cn.clear(),vr(uo,ol,ms),m.remove(),ae?.remove(),Ve("destroy")}l.destroy=
xc;function Go(){Ve("init",e,t),jr(t||e.data,!1),z[R]?Ho(R,z[R]):To(),Nl=ge.show&&(ge.width>0||ge.height>0),dn=gt=!0,xo(
e.width,e.height)}return S.forEach(Br),F.forEach(nc),n?n instanceof HTMLElement?(n.appendChild(m),Go()):n(l,Go):Go(),l}Ge.
assign=Re;Ge.fmtNum=Pr;Ge.rangeNum=fo;Ge.rangeLog=ho;Ge.rangeAsinh=Rr;Ge.orient=Mn;Ge.pxRatio=ie;Ge.join=Qu;Ge.fmtDate=Dr,
Ge.tzDate=cf;Ge.sync=Sa;{Ge.addGap=Gf,Ge.clipGaps=yo;let e=Ge.paths={points:Aa};e.linear=La,e.stepped=Kf,e.bars=Yf,e.spline=
Qf}var Na=130,ap=62,cp=1,up="12px system-ui, sans-serif",$r=e=>getComputedStyle(document.documentElement).getPropertyValue(
e),fp=Array.from({length:50},(e,t)=>2**t),Oa=e=>({font:up,stroke:()=>$r("--faint"),grid:{stroke:()=>$r("--grid"),width:1},
ticks:{show:!1},values:(t,n)=>n.map(l=>e(l,n[1]-n[0]))}),pp=(e,t,n,l)=>({width:n,height:Na,legend:{show:!1},cursor:{sync:{
key:"time"},drag:{x:!1,y:!1},y:!1},scales:{y:{range:(o,s,a)=>[0,Math.max(a??0,cp)*1.1]}},axes:[{...Oa((o,s)=>(s<60?zt:js)(
o*1e3)),space:80,size:26},{...Oa(t),space:35,size:ap,...t===Yn?{incrs:fp}:{}}],series:[{},...e.map(({color:o,label:s})=>({
label:s,stroke:()=>$r(o),width:1.5,points:{show:!1}}))],hooks:{setCursor:[({cursor:o})=>l(o.idx??null)]}}),dp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:Na}));n.observe(t);let l=matchMedia("(prefers-color-scheme: dark)"),o=()=>e.redraw();
return l.addEventListener("change",o),()=>{n.disconnect(),l.removeEventListener("change",o),e.destroy()}},mp=e=>e.findLast(
t=>t!==null)??null,En=({everyMs:e,format:t,fromMs:n,lines:l,title:o})=>{let s=Wt(null),a=Wt(),[u,h]=nt(null),m=Us(),y=bl(
()=>[l[0].values.map((d,w)=>(n+w*e)/1e3),...l.map(({values:d})=>[...d])],[n,e,...l.map(({values:g})=>g)]);return ct(()=>{
let g=pp(l,t,s.current.clientWidth,h);return a.current=new Ge(g,y,s.current),dp(a.current,s.current)},[]),ct(()=>a.current?.
setData(y),[y]),c("figure",{class:"chart","aria-labelledby":m,children:[c("figcaption",{id:m,children:[c("strong",{children:o}),
l.map(({color:g,label:d,values:w})=>c("span",{class:\`legend \${g.slice(2)}\`,children:[d," ",c("b",{children:t(u===null?mp(
w):w[u])})]},d)),u===null?null:c("time",{children:zt(n+u*e)})]}),c("div",{ref:s,"aria-hidden":"true"})]})},Cl={width:100,
height:20},Fa=({values:e})=>{let t=e.slice(oo([e])),n=Math.max(.001,...t.map(o=>o??0)),l=t.flatMap((o,s)=>o===null?[]:[\`\${(s/
Math.max(1,t.length-1)*Cl.width).toFixed(1)},\${(Cl.height-1-o/n*(Cl.height-2)).toFixed(1)}\`]);return c("svg",{class:"spa\\
rk",viewBox:\`0 0 \${Cl.width} \${Cl.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:c("polyline",{points:l.
join(" ")})})};var hp=({overview:{everyMs:e,fromMs:t},series:n})=>{let l=oo(Object.values(n));return{times:{everyMs:e,fromMs:t+l*e},series:Xn(
n,o=>o.slice(l))}},So=e=>{let{series:t,times:n}=bl(()=>hp(e),[e.series]);return c("div",{class:"charts",children:[c(En,{
...n,title:"Calls per second",format:ut,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"failed",values:t.errors,
color:"--line-2"}]}),c(En,{...n,title:"Latency",format:Ue,lines:[{label:"p50",values:t.p50,color:"--line-1"},{label:"p99",
values:t.p99,color:"--line-2"}]}),c(En,{...n,title:"Event loop",format:Ue,lines:[{label:"blocked for",values:t.lag,color:"\\
--line-1"}]}),c(En,{...n,title:"Processes",format:ut,lines:[{label:"running",values:t.processes,color:"--line-1"}]}),c(En,
{...n,title:"Moves per second",format:ut,lines:[{label:"processes",values:t.moves,color:"--line-1"}]}),c(En,{...n,title:"\\
Memory",format:Yn,lines:[{label:"used",values:t.memory,color:"--line-1"}]})]})};var An=({act:e,disabled:t=!1,isDangerous:n=!1,label:l,question:o})=>{let s=Wt(null),[a,u]=nt(),[h,m]=nt(!1),y=async()=>{
m(!0);try{await e()}catch(d){u(no(d))}m(!1)};return c(ne,{children:[c("button",{type:"button",disabled:t||h,onClick:()=>{
u(void 0),s.current.showModal()},children:h?\`\${l}…\`:l}),c("dialog",{ref:s,children:c("form",{method:"dialog",children:[
c("p",{children:o}),c("button",{type:"submit",children:"Cancel"})," ",c("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:l})]})}),a===void 0?null:c("p",{class:"error",role:"alert",children:a})]})};var _p=3e3,gp=async e=>{let t=(await(await wn("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:l,stays:o}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(l===0)return;let s=o.map(({detail:a,
name:u})=>\`\${u}: \${a}\`).join("; ");throw new Error(\`\${$e(l,"process","processes")} could not be moved. \${s}\`)},yp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?c("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):c("ul",{class:"list",children:[e.map(({name:l,sworm:o,waiting:s})=>c("li",{children:[c(Rt,{name:l,
sworm:o})," ",c("span",{children:[$e(s,"message")," waiting"]})]},\`\${o}/\${l}\`)),n.map(({calls:l,mostly:o,ms:s,name:a="",
sworm:u})=>c("li",{children:[c(Rt,{name:a,sworm:u})," ",c("span",{children:[Ue(s)," per call, mostly ",xl[o],"; ",$e(l,"\\
call")]})]},\`\${u}/\${a}/slow\`))]})},Ha=({id:e,minutes:t,overview:n})=>{let l=lt("nodes",{},_p),o=el(n).find(({node:m})=>m.
node===e);if(o===void 0)return c("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:s,node:a,
status:u}=o,h=a.status!=="alive";return c(ne,{children:[c("section",{"aria-labelledby":"node",children:[c("header",{children:[
c("h2",{id:"node",children:e}),c(rn,{level:s,children:u}),c("span",{children:$e(a.names,"process","processes")}),c(tl,{minutes:t})]}),
a.isSilent&&!h?c("p",{class:"hint",children:"It does not respond, or runs an earlier release that does not record these \\
values"}):null,c(So,{overview:n,series:a.series})]}),c("section",{"aria-labelledby":"slow-messages",children:[c("h2",{id:"\\
slow-messages",children:"Messages on this node"}),c(ar,{minutes:t,node:e})]}),c("section",{"aria-labelledby":"slow-proce\\
sses",children:[c("h2",{id:"slow-processes",children:"Busiest processes"}),c(Lt,{live:l,children:m=>{let y=m.find(({node:g})=>g===
e);return y===void 0||"error"in y?c("p",{class:"empty",children:y?.error??"The node sends no data"}):c(yp,{...y})}})]}),
c("section",{"aria-labelledby":"maintenance",children:[c("h2",{id:"maintenance",children:"Maintenance"}),c("div",{class:"\\
actions",children:[c(An,{label:a.cordoned?"Uncordon":"Cordon",question:a.cordoned?\`Give \${e} processes again?\`:\`Give \${e}\\
 no new processes? Those that it has stay.\`,act:async()=>{await wn(a.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:h}),
c(An,{label:"Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>gp(
e),disabled:h})]})]})]})};var vp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,show:({node:e})=>c(ft,{...e})},{id:"status",label:"St\\
atus",isText:!0,value:({status:e})=>e,show:({level:e,status:t})=>c(rn,{level:e,children:t})},{id:"calls",label:"Calls/s",
value:({recent:e})=>e.calls,show:({node:e,recent:t})=>c(ne,{children:[c(Fa,{values:e.series.calls})," ",ut(t.calls)]})},
{id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,show:({recent:e})=>ut(e.errors)},{id:"p50",label:"\\
p50",isMinor:!0,value:({recent:e})=>e.p50,show:({recent:e})=>Ue(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,
show:({recent:e})=>Ue(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,show:({node:e})=>ut(
e.names)},{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,show:({recent:e})=>Yn(e.memory)}],Va=({minutes:e,
overview:t})=>c(ne,{children:[c("section",{"aria-labelledby":"cluster",children:[c("header",{children:[c("h2",{id:"clust\\
er",children:"Cluster"}),c(tl,{minutes:e})]}),c(So,{overview:t,series:t.cluster})]}),c("section",{"aria-labelledby":"nod\\
es",children:[c("header",{children:[c("h2",{id:"nodes",children:"Nodes"}),c("p",{class:"hint",children:"Typical values o\\
f the last minute"})]}),c(ro,{caption:"Nodes, with typical values of the last minute",columns:vp,rows:el(t),keyOf:({node:n})=>n.
node,empty:"No nodes"})]})]});var wp=({ageMs:e,message:t,name:n,sworm:l,why:o})=>c("li",{children:[c("strong",{children:t})," to ",c(Rt,{sworm:l,name:n}),
" ",c("span",{class:"hint",children:["in ",l,", for ",Ue(e)]}),c("div",{children:o})]}),Ia=({count:e})=>e===0?null:c("li",
{class:"hint",children:["and ",e," more"]}),$a=({firstSenders:e,oldest:t,pending:n,senders:l})=>c("div",{class:"columns \\
sends",children:[n===0?null:c("div",{children:[c("h3",{children:$e(n,"pending send")}),c("ol",{class:"list",children:[t.
map((o,s)=>c(wp,{...o},s)),c(Ia,{count:n-t.length})]})]}),l===0?null:c("div",{children:[c("h3",{children:[$e(l,"sender"),
" on record"]}),c("ol",{class:"list",children:[e.map(({name:o,sworm:s},a)=>c("li",{children:[c(Rt,{sworm:s,name:o})," ",
c("span",{class:"hint",children:["in ",s]})]},a)),c(Ia,{count:l-e.length})]})]})]});var bp=2e3,Sp={down:"critical",waiting:"warning",moving:"warning"},Qt=({children:e,label:t})=>c("div",{children:[c("dt",
{children:t}),c("dd",{children:e})]}),kp=(e,t=[])=>{let n=new Map;for(let{message:o}of t)n.set(o,(n.get(o)??0)+1);let l=[
...n].map(([o,s])=>s===1?o:\`\${s} × \${o}\`);return t.length<e&&l.push("…"),e===0?"empty":\`\${$e(e,"message")}: \${l.join(
", ")}\`},xp=({found:e})=>{let{aliases:t=[],aliveSince:n,groups:l=[],holder:o,keptBy:s,mailbox:a,metadata:u,timers:h=[],type:m,
waiting:y}=e;return c("dl",{class:"facts",children:[m===void 0?null:c(Qt,{label:"Type",children:m}),y===void 0?null:c(Qt,
{label:"Mailbox",children:kp(y,a)}),n===void 0?null:c(Qt,{label:"State kept since",children:c(Qn,{ms:n})}),s.length===0?
null:c(Qt,{label:"Copies of its state",children:s.join(", ")}),t.length===0?null:c(Qt,{label:"Other names",children:t.join(
", ")}),l.length===0?null:c(Qt,{label:"Groups",children:l.join(", ")}),h.length===0?null:c(Qt,{label:"Timers",children:h.
map(({atMs:g,everyMs:d,id:w,message:x})=>c("div",{children:[x," ",d===void 0?c(ne,{children:["at ",c(Qn,{ms:g})]}):\`ever\\
y \${Ue(d)}\`]},w))}),u==null?null:c(Qt,{label:"Metadata",children:c("pre",{children:JSON.stringify(u,null,2)})}),o===void 0?
null:c(Qt,{label:"Epoch",children:o.epoch})]})},Tp=({name:e,sworm:t,view:n})=>c(Lt,{live:Qs({sworm:t,name:e,view:n}),children:l=>c(
"pre",{children:JSON.stringify(l,null,2)})}),Mp=({candidates:e,holder:t,name:n,onDone:l,sworm:o})=>{let s=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(Zn),[a,u]=nt(""),h=s.includes(a)?a:s[0],m=(y,g={})=>async()=>{await wn(y,{body:{sworm:o,name:n,
...g}}),l()};return c("div",{class:"actions",children:[h===void 0?null:c(ne,{children:[c("label",{children:["Move to"," ",
c("select",{value:h,onChange:({currentTarget:{value:y}})=>u(y),children:s.map(y=>c("option",{value:y,children:y},y))})]}),
c(An,{label:"Move",question:\`Move \${n} to \${h}?\`,act:m("move",{node:h})})]}),c(An,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:m("restart")}),c(An,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:m("end"),isDangerous:!0})]})},Wa=({name:e,sworm:t})=>{let[n,l]=nt(0),o=lt("why",{sworm:t,
name:e},bp,n);return c("section",{"aria-labelledby":"process",children:[c("header",{children:[c("h2",{id:"process",children:e}),
c("span",{class:"hint",children:["in ",t]})]}),c(Lt,{live:o,children:s=>c(ne,{children:[c("p",{class:"place",children:[c(
rn,{level:Sp[s.status]??"ok",children:s.status})," ",s.holder===void 0?null:c(ne,{children:["on ",c(ft,{node:s.holder.node})]}),
s.status!=="moving"||s.pendingMove===void 0?null:c(ne,{children:[", moves to ",c(ft,{node:s.pendingMove})]})]}),c("p",{children:[
c("strong",{children:"Why there?"})," ",s.why]}),s.holder===void 0?null:c(Mp,{...s,name:e,sworm:t,onDone:()=>l(a=>a+1)}),
s.sends===void 0?null:c($a,{...s.sends}),c("div",{class:"columns",children:[c("div",{children:[c("h3",{children:"What ha\\
ppened to it"}),c("ol",{class:"list timeline",children:s.history.toReversed().map(({atMs:a,what:u})=>c("li",{children:[c(
Qn,{ms:a})," ",c("span",{children:u})]},\`\${a} \${u}\`))})]}),c("div",{children:[c("h3",{children:"Details"}),c(xp,{found:s})]})]}),
s.views?.map(a=>c("div",{children:[c("h3",{children:["View “",a,"”"]}),c(Tp,{name:e,sworm:t,view:a})]},a))]})})]})};var Wr=5e3,za=100,Ep=1e3,Ua="results",Ba=()=>[...document.querySelectorAll(\`#\${Ua} a.name\`)],Ga=()=>{let{path:[e],query:t}=At(),
n=Wt(null),l=e==="processes";ct(()=>{let a=u=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");u.
key!=="/"||h||u.ctrlKey||u.metaKey||(u.preventDefault(),n.current.select())};return document.addEventListener("keydown",
a),()=>document.removeEventListener("keydown",a)},[]);let o=a=>Ut(Be(["processes"],{text:a,sworm:l?t.sworm:void 0}),l),s=a=>{
a.key==="ArrowDown"&&(a.preventDefault(),Ba()[0]?.focus())};return c("form",{role:"search",onSubmit:a=>{a.preventDefault(),
l&&Ut(Be(["processes"],{...t,open:1}),!0)},children:c("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:l?t.text??"":"",onInput:({currentTarget:{value:a}})=>o(a),
onKeyDown:s})})},Ap=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=Ba(),l=n.indexOf(
document.activeElement)+t;l<0?document.querySelector("[role=search] input").focus():n[l]?.focus()},Rp=({sworm:e,text:t})=>{
let n=lt("stored",{sworm:e,prefix:t,limit:za},Wr),l=n.data?.names.filter(({isAsleep:o})=>o)??[];return n.error!==void 0?
c("p",{class:"error",children:["The store of ",e,": ",n.error]}):l.length===0?null:c(ne,{children:[c("h3",{children:["As\\
leep in ",e]}),c("ol",{class:"list",children:l.map(({name:o})=>c("li",{children:c(Rt,{class:"name",name:o,sworm:e})},o))})]})},
Lp=({isPartial:e,matches:t,names:n})=>c(ne,{children:[c("p",{class:"hint",role:"status",children:[t===0?"No process has \\
such a name":$e(t,"process","processes"),t===Ep?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",e?". The\\
re are too many names to search all of them: type the whole name":""]}),c("table",{children:[c("caption",{class:"unseen",
children:"Processes"}),c("thead",{children:c("tr",{children:[c("th",{scope:"col",children:"Name"}),c("th",{scope:"col",class:"\\
minor",children:"Type"}),c("th",{scope:"col",class:"minor",children:"Sworm"}),c("th",{scope:"col",children:"Node"})]})}),
c("tbody",{id:Ua,onKeyDown:Ap,children:n.map(({name:l,node:o,sworm:s,type:a})=>c("tr",{children:[c("td",{children:c(Rt,{
class:"name",name:l,sworm:s})}),c("td",{class:"minor",children:a}),c("td",{class:"minor",children:s}),c("td",{children:c(
ft,{node:o})})]},JSON.stringify([s,l])))})]})]}),ja=()=>{let{query:e}=At(),{sworm:t="",text:n=""}=e,l=lt("find",{text:n,
sworm:t,limit:za},Wr),{data:o=[]}=lt("sworms",{},Wr),s=o.filter(u=>u.isStored&&(t===""||u.sworm===t));ct(()=>{if(e.open===
void 0||l.isStale||l.data===void 0)return;let[u]=l.data.names;Ut(Be(["processes"],{text:n,sworm:t}),!0),u!==void 0&&Ut(Jn(
u.sworm,u.name))},[e.open,l.data]);let a=u=>Ut(Be(["processes"],{text:n,sworm:u}),!0);return c("section",{"aria-labelled\\
by":"processes",children:[c("header",{children:[c("h2",{id:"processes",children:"Processes"}),c("label",{children:["in",
" ",c("select",{value:t,onChange:({currentTarget:{value:u}})=>a(u),children:[c("option",{value:"",children:"all sworms"}),
o.map(({names:u,sworm:h})=>c("option",{value:h,children:[h," (",u,")"]},h))]})]})]}),c(Lt,{live:l,children:u=>c(Lp,{...u})}),
s.map(({sworm:u})=>c(Rp,{sworm:u,text:n},u))]})};var Pp=3e3,qa={"":"Overview",messages:"Messages",processes:"Processes",events:"Events"},Ka={node:"",process:"processes"},
Cp=(e,{data:t})=>{let[n="",l="",o=""]=e.path,s=ir(e);return n==="messages"?c(ii,{minutes:s}):n==="processes"?c(ja,{}):n===
"process"?c(Wa,{sworm:l,name:o},\`\${l}/\${o}\`):n==="events"?c(Xs,{}):t===void 0?null:n==="node"?c(Ha,{id:l,overview:t,minutes:s},
l):c(Va,{overview:t,minutes:s})},Dp=({onToken:e})=>c("form",{class:"token",onSubmit:t=>{t.preventDefault(),Ys(String(new FormData(
t.currentTarget).get("token"))),e()},children:[c("label",{for:"token",children:"This node requires its token"}),c("input",
{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),c("button",{type:"submit",children:"Continue"})]}),
Op=e=>{let t=Wt(null),n=Wt(e);return ct(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(0,0),t.current?.focus()))},
[e]),t},Np=({onToken:e})=>{let t=At(),[n=""]=t.path,l=Op(t.path.join("/")),s=lt("overview",{minutes:n===""||n==="node"?ir(
t):1},Pp),a=[...t.path.slice(1),qa[Ka[n]??n],"Sworm"];return ct(()=>{document.title=a.filter(Boolean).join(" · ")}),c(ne,
{children:[c("header",{class:"top",children:[c("h1",{children:"Sworm"}),c("nav",{"aria-label":"Views",children:Object.entries(
qa).map(([u,h])=>c("a",{href:Be([u]),"aria-current":u===(Ka[n]??n)?"page":void 0,children:h},u))}),c(Ga,{})]}),s.needsToken?
c(Dp,{onToken:e}):c(ne,{children:[c(li,{live:s}),c("main",{ref:l,tabIndex:-1,children:Cp(t,s)})]})]})},Fp=()=>{let[e,t]=nt(
0);return c(Np,{onToken:()=>t(e+1)},e)};Ds(c(Fp,{}),document.body);})();
`
