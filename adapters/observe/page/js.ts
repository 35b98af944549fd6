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
"use strict";(()=>{var Ql,ce,xs,Pu,rn,ws,Ts,Es,jo,Gl,bl,Rs,Yo,qo,Ko,Cu,Kl={},Yl=[],Du=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,
Zl=Array.isArray;function Yt(e,t){for(var n in t)e[n]=t[n];return e}function Jo(e){e&&e.parentNode&&e.parentNode.removeChild(
e)}function Ou(e,t,n){var l,o,s,i={};for(s in t)s=="key"?l=t[s]:s=="ref"?o=t[s]:i[s]=t[s];if(arguments.length>2&&(i.children=
arguments.length>3?Ql.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(s in e.defaultProps)i[s]===void 0&&
(i[s]=e.defaultProps[s]);return jl(e,i,l,o,null)}function jl(e,t,n,l,o){var s={type:e,props:t,key:n,ref:l,__k:null,__:null,
__b:0,__e:null,__c:null,constructor:void 0,__v:o??++xs,__i:-1,__u:0};return o==null&&ce.vnode!=null&&ce.vnode(s),s}function K(e){return e.children}function ql(e,t){this.props=e,this.context=t}function wn(e,t){if(t==null)return e.__?wn(
e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="f\\
unction"?wn(e):null}function Nu(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,l=[],o=[],s=Yt({},t);s.__v=t.__v+1,ce.vnode&&ce.
vnode(s),Qo(e.__P,s,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,l,n??wn(t),!!(32&t.__u),o),s.__v=t.__v,s.__.__k[s.__i]=
s,Cs(l,s,o),t.__e=t.__=null,s.__e!=n&&Ms(s)}}function Ms(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,
e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.__e=e.__c.base=t.__e}),Ms(e)}function bs(e){(!e.__d&&(e.__d=!0)&&
rn.push(e)&&!Jl.__r++||ws!=ce.debounceRendering)&&((ws=ce.debounceRendering)||Ts)(Jl)}function Jl(){try{for(var e,t=1;rn.
length;)rn.length>t&&rn.sort(Es),e=rn.shift(),t=rn.length,Nu(e)}finally{rn.length=Jl.__r=0}}function As(e,t,n,l,o,s,i,c,h,m,y){
var g,d,w,x,P,D,N=l&&l.__k||Yl,S=t.length;for(h=Fu(n,t,N,h,S),g=0;g<S;g++)(w=n.__k[g])!=null&&(d=w.__i!=-1&&N[w.__i]||Kl,
w.__i=g,D=Qo(e,w,d,o,s,i,c,h,m,y),x=w.__e,w.ref&&d.ref!=w.ref&&(d.ref&&Zo(d.ref,null,w),y.push(w.ref,w.__c||x,w)),P==null&&
x!=null&&(P=x),4&w.__u?(h=Ls(w,h,e),d.__e&&(d.__e=null)):typeof w.type=="function"&&D!==void 0?h=D:x&&(h=x.nextSibling),
w.__u&=-7);return n.__e=P,h}function Fu(e,t,n,l,o){var s,i,c,h,m,y=n.length,g=y,d=0;for(e.__k=new Array(o),s=0;s<o;s++)(i=
t[s])!=null&&typeof i!="boolean"&&typeof i!="function"?(typeof i=="string"||typeof i=="number"||typeof i=="bigint"||i.constructor==
String?i=e.__k[s]=jl(null,i,null,null,null):Zl(i)?i=e.__k[s]=jl(K,{children:i},null,null,null):i.constructor===void 0&&i.
__b>0?i=e.__k[s]=jl(i.type,i.props,i.key,i.ref?i.ref:null,i.__v):e.__k[s]=i,h=s+d,i.__=e,i.__b=e.__b+1,c=null,(m=i.__i=Hu(
i,n,h,g))!=-1&&(g--,(c=n[m])&&(c.__u|=2)),c==null||c.__v==null?(m==-1&&(o>y?d--:o<y&&d++),typeof i.type!="function"&&(i.
__u|=4)):m!=h&&(m==h-1?d--:m==h+1?d++:(m>h?d--:d++,i.__u|=4))):e.__k[s]=null;if(g)for(s=0;s<y;s++)(c=n[s])!=null&&(2&c.__u)==
0&&(c.__e==l&&(l=wn(c)),Os(c,c));return l}function Ls(e,t,n){var l,o;if(typeof e.type=="function"){for(l=e.__k,o=0;l&&o<
l.length;o++)l[o]&&(l[o].__=e,t=Ls(l[o],t,n));return t}e.__e!=t&&(t&&e.type&&!t.parentNode&&(t=wn(e)),t=n.insertBefore(e.
__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Hu(e,t,n,l){var o,s,i,c=e.key,h=e.type,m=t[n],y=m!=null&&(2&m.__u)==0;if(m===null&&c==null||y&&c==m.key&&h==m.type)
return n;if(l>(y?1:0)){for(o=n-1,s=n+1;o>=0||s<t.length;)if((m=t[i=o>=0?o--:s++])!=null&&(2&m.__u)==0&&c==m.key&&h==m.type)
return i}return-1}function Ss(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=n==null?"":typeof n!="number"||Du.test(t)?n:n+
"px"}function Bl(e,t,n,l,o){var s,i;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&
(e.style.cssText=l=""),l)for(t in l)n&&t in n||Ss(e.style,t,"");if(n)for(t in n)l&&n[t]==l[t]||Ss(e.style,t,n[t])}else if(t[0]==
"o"&&t[1]=="n")s=t!=(t=t.replace(Rs,"$1")),i=t.toLowerCase(),t=i in e||t=="onFocusOut"||t=="onFocusIn"?i.slice(2):t.slice(
2),e.l||(e.l={}),e.l[t+s]=n,n?l?n[bl]=l[bl]:(n[bl]=Yo,e.addEventListener(t,s?Ko:qo,s)):e.removeEventListener(t,s?Ko:qo,s);else{
if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&
t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in
e)try{e[t]=n??"";break e}catch{}typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,
t=="popover"&&n==1?"":n))}}function ks(e){return function(t){if(this.l){var n=this.l[t.type+e];if(t[Gl]==null)t[Gl]=Yo++;else if(t[Gl]<
n[bl])return;return n(ce.event?ce.event(t):t)}}}function Qo(e,t,n,l,o,s,i,c,h,m){var y,g,d,w,x,P,D,N,S,F,R,B,A,Y,G,Q,$=t.
type;if(t.constructor!==void 0)return null;128&n.__u&&(h=!!(32&n.__u),s=[c=t.__e=n.__e]),(y=ce.__b)&&y(t);e:if(typeof $==
"function"){g=i.length;try{if(S=t.props,F=$.prototype&&$.prototype.render,R=(y=$.contextType)&&l[y.__c],B=y?R?R.props.value:
y.__:l,n.__c?N=(d=t.__c=n.__c).__=d.__E:(F?t.__c=d=new $(S,B):(t.__c=d=new ql(S,B),d.constructor=$,d.render=Iu),R&&R.sub(
d),d.state||(d.state={}),d.__n=l,w=d.__d=!0,d.__h=[],d._sb=[]),F&&d.__s==null&&(d.__s=d.state),F&&$.getDerivedStateFromProps!=
null&&(d.__s==d.state&&(d.__s=Yt({},d.__s)),Yt(d.__s,$.getDerivedStateFromProps(S,d.__s))),x=d.props,P=d.state,d.__v=t,w)
F&&$.getDerivedStateFromProps==null&&d.componentWillMount!=null&&d.componentWillMount(),F&&d.componentDidMount!=null&&d.
__h.push(d.componentDidMount);else{if(F&&$.getDerivedStateFromProps==null&&S!==x&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(
S,B),t.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(S,d.__s,B)===!1){t.__v!=n.__v&&(d.props=
S,d.state=d.__s,d.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(E){E&&(E.__=t)}),Yl.push.apply(d.__h,d._sb),d._sb=
[],d.__h.length&&i.push(d),c=wn(n);break e}d.componentWillUpdate!=null&&d.componentWillUpdate(S,d.__s,B),F&&d.componentDidUpdate!=
null&&d.__h.push(function(){d.componentDidUpdate(x,P,D)})}if(d.context=B,d.props=S,d.__P=e,d.__e=!1,A=ce.__r,Y=0,F)d.state=
d.__s,d.__d=!1,A&&A(t),y=d.render(d.props,d.state,d.context),Yl.push.apply(d.__h,d._sb),d._sb=[];else do d.__d=!1,A&&A(t),
y=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++Y<25);d.state=d.__s,d.getChildContext!=null&&(l=Yt(Yt(
{},l),d.getChildContext())),F&&!w&&d.getSnapshotBeforeUpdate!=null&&(D=d.getSnapshotBeforeUpdate(x,P)),G=y!=null&&y.type===
K&&y.key==null?Ds(y.props.children):y,c=As(e,Zl(G)?G:[G],t,n,l,o,s,i,c,h,m),d.base=t.__e,t.__u&=-161,d.__h.length&&i.push(
d),N&&(d.__E=d.__=null)}catch(E){if(i.length=g,t.__v=null,h||s!=null){if(E.then){for(t.__u|=h?160:128;c&&c.nodeType==8&&
c.nextSibling;)c=c.nextSibling;s!=null&&(s[s.indexOf(c)]=null),t.__e=c}else if(s!=null)for(Q=s.length;Q--;)Jo(s[Q])}else
t.__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),E.then||Ps(t),ce.__e(E,t,n)}}else s==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.
__e):c=t.__e=Vu(n.__e,t,n,l,o,s,i,h,m);return(y=ce.diffed)&&y(t),128&t.__u?void 0:c}function Ps(e){e&&(e.__c&&(e.__c.__e=
!0),e.__k&&e.__k.some(Ps))}function Cs(e,t,n){for(var l=0;l<n.length;l++)Zo(n[l],n[++l],n[++l]);ce.__c&&ce.__c(t,e),e.some(
function(o){try{e=o.__h,o.__h=[],e.some(function(s){s.call(o)})}catch(s){ce.__e(s,o.__v)}})}function Ds(e){return typeof e!=
"object"||e==null||e.__b>0?e:Zl(e)?e.map(Ds):e.constructor!==void 0?null:Yt({},e)}function Vu(e,t,n,l,o,s,i,c,h){var m,y,
g,d,w,x,P,D=n.props||Kl,N=t.props,S=t.type;if(S=="svg"?o="http://www.w3.org/2000/svg":S=="math"?o="http://www.w3.org/199\\
8/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),s!=null){for(m=0;m<s.length;m++)if((w=s[m])&&"setAttribute"in w==!!S&&
(S?w.localName==S:w.nodeType==3)){e=w,s[m]=null;break}}if(e==null){if(S==null)return document.createTextNode(N);e=document.
createElementNS(o,S,N.is&&N),c&&(ce.__m&&ce.__m(t,s),c=!1),s=null}if(S==null)D===N||c&&e.data==N||(e.data=N);else{if(s=S==
"textarea"&&N.defaultValue!=null?null:s&&Ql.call(e.childNodes),!c&&s!=null)for(D={},m=0;m<e.attributes.length;m++)D[(w=e.
attributes[m]).name]=w.value;for(m in D)w=D[m],m=="dangerouslySetInnerHTML"?g=w:m=="children"||m in N||m=="value"&&"defa\\
ultValue"in N||m=="checked"&&"defaultChecked"in N||Bl(e,m,null,w,o);for(m in N)w=N[m],m=="children"?d=w:m=="dangerouslyS\\
etInnerHTML"?y=w:m=="value"?x=w:m=="checked"?P=w:c&&typeof w!="function"||D[m]===w||Bl(e,m,w,D[m],o);if(y)c||g&&(y.__html==
g.__html||y.__html==e.innerHTML)||(e.innerHTML=y.__html),t.__k=[];else if(g&&(e.innerHTML=""),As(t.type=="template"?e.content:
e,Zl(d)?d:[d],t,n,l,S=="foreignObject"?"http://www.w3.org/1999/xhtml":o,s,i,s?s[0]:n.__k&&wn(n,0),c,h),s!=null)for(m=s.length;m--;)
Jo(s[m]);c&&S!="textarea"||(m="value",S=="progress"&&x==null?e.removeAttribute("value"):x!=null&&(x!==e[m]||S=="progress"&&
!x||S=="option"&&x!=D[m])&&Bl(e,m,x,D[m],o),m="checked",P!=null&&P!=e[m]&&Bl(e,m,P,D[m],o))}return e}function Zo(e,t,n){
try{if(typeof e=="function"){var l=typeof e.__u=="function";l&&e.__u(),l&&t==null||(e.__u=e(t))}else e.current=t}catch(o){
ce.__e(o,n)}}function Os(e,t,n){var l,o;if(ce.unmount&&ce.unmount(e),(l=e.ref)&&(l.current&&l.current!=e.__e||Zo(l,null,
t)),(l=e.__c)!=null){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(s){ce.__e(s,t)}l.base=l.__P=l.__n=null}
if(l=e.__k)for(o=0;o<l.length;o++)l[o]&&Os(l[o],t,n||typeof e.type!="function");n||Jo(e.__e),e.__c=e.__=e.__e=void 0}function Iu(e,t,n){
return this.constructor(e,n)}function Ns(e,t,n){var l,o,s,i;t==document&&(t=document.documentElement),ce.__&&ce.__(e,t),
o=(l=typeof n=="function")?null:n&&n.__k||t.__k,s=[],i=[],Qo(t,e=(!l&&n||t).__k=Ou(K,null,[e]),o||Kl,Kl,t.namespaceURI,!l&&
n?[n]:o?null:t.firstChild?Ql.call(t.childNodes):null,s,!l&&n?n:o?o.__e:t.firstChild,l,i),Cs(s,e,i),e.props.children=null}Ql=Yl.slice,ce={__e:function(e,t,n,l){for(var o,s,i;t=t.__;)if((o=t.__c)&&!o.__)try{if((s=o.constructor)&&s.getDerivedStateFromError!=
null&&(o.setState(s.getDerivedStateFromError(e)),i=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(e,l||{}),i=o.__d),
i)return o.__E=o}catch(c){e=c}throw e}},xs=0,Pu=function(e){return e!=null&&e.constructor===void 0},ql.prototype.setState=
function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Yt({},this.state),typeof e=="function"&&(e=
e(Yt({},n),this.props)),e&&Yt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),bs(this))},ql.prototype.forceUpdate=function(e){
this.__v&&(this.__e=!0,e&&this.__h.push(e),bs(this))},ql.prototype.render=K,rn=[],Ts=typeof Promise=="function"?Promise.
prototype.then.bind(Promise.resolve()):setTimeout,Es=function(e,t){return e.__v.__b-t.__v.__b},Jl.__r=0,jo=Math.random().
toString(8),Gl="__d"+jo,bl="__a"+jo,Rs=/(PointerCapture)$|Capture$/i,Yo=0,qo=ks(!1),Ko=ks(!0),Cu=0;var Jn,Re,Xo,Fs,eo=0,Bs=[],Ae=ce,Hs=Ae.__b,Vs=Ae.__r,Is=Ae.diffed,Ws=Ae.__c,$s=Ae.unmount,zs=Ae.__;function to(e,t){Ae.__h&&
Ae.__h(Re,e,eo||t),eo=0;var n=Re.__H||(Re.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function ot(e){
return eo=1,Wu(qs,e)}function Wu(e,t,n){var l=to(Jn++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):qs(void 0,t),function(c){var h=l.
__N?l.__N[0]:l.__[0],m=l.t(h,c);h!==m&&(l.__N=[m,l.__[1]],l.__c.setState({}))}],l.__c=Re,!Re.__f)){var o=function(c,h,m){
if(!l.__c.__H)return!0;var y=!1,g=l.__c.props!==c;if(l.__c.__H.__.some(function(w){if(w.__N){y=!0;var x=w.__[0];w.__=w.__N,
w.__N=void 0,x!==w.__[0]&&(g=!0)}}),s){var d=s.call(this,c,h,m);return y?d||g:d}return!y||g};Re.__f=!0;var s=Re.shouldComponentUpdate,
i=Re.componentWillUpdate;Re.componentWillUpdate=function(c,h,m){if(this.__e){var y=s;s=void 0,o(c,h,m),s=y}i&&i.call(this,
c,h,m)},Re.shouldComponentUpdate=o}return l.__N||l.__}function ft(e,t){var n=to(Jn++,3);!Ae.__s&&js(n.__H,t)&&(n.__=e,n.
u=t,Re.__H.__h.push(n))}function zt(e){return eo=5,Sl(function(){return{current:e}},[])}function Sl(e,t){var n=to(Jn++,7);return js(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function Gs(){var e=to(Jn++,11);if(!e.__){for(var t=Re.__v;t!==null&&!t.__m&&t.__!==null;)t=t.__;var n=t.__m||(t.__m=[0,
0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function $u(){for(var e;e=Bs.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(Xl),
t.__h.some(er),t.__h=[]}catch(n){t.__h=[],Ae.__e(n,e.__v)}}}Ae.__b=function(e){Re=null,Hs&&Hs(e)},Ae.__=function(e,t){e&&
t.__k&&t.__k.__m&&(e.__m=t.__k.__m),zs&&zs(e,t)},Ae.__r=function(e){Vs&&Vs(e),Jn=0;var t=(Re=e.__c).__H;t&&(Xo===Re?(t.__h=
[],Re.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(Xl),t.__h.some(er),t.__h=[],Jn=0)),
Xo=Re},Ae.diffed=function(e){Is&&Is(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(Bs.push(t)!==1&&Fs===Ae.requestAnimationFrame||
((Fs=Ae.requestAnimationFrame)||zu)($u)),t.__H.__.some(function(n){n.u&&(n.__H=n.u,n.u=void 0)})),Xo=Re=null},Ae.__c=function(e,t){
t.some(function(n){try{n.__h.some(Xl),n.__h=n.__h.filter(function(l){return!l.__||er(l)})}catch(l){t.some(function(o){o.
__h&&(o.__h=[])}),t=[],Ae.__e(l,n.__v)}}),Ws&&Ws(e,t)},Ae.unmount=function(e){$s&&$s(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.
some(function(l){try{Xl(l)}catch(o){t=o}}),n.__H=void 0,t&&Ae.__e(t,n.__v))};var Us=typeof requestAnimationFrame=="funct\\
ion";function zu(e){var t,n=function(){clearTimeout(l),Us&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);Us&&
(t=requestAnimationFrame(n))}function Xl(e){var t=Re,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),Re=t}function er(e){
var t=Re;e.__c=e.__(),Re=t}function js(e,t){return!e||e.length!==t.length||t.some(function(n,l){return n!==e[l]})}function qs(e,t){
return typeof t=="function"?t(e):t}var tr=new Intl.NumberFormat("en",{maximumFractionDigits:0}),nr=new Intl.NumberFormat("en",{maximumSignificantDigits:2}),
Uu=new Intl.DateTimeFormat("en-GB",{hour:"2-digit",minute:"2-digit",second:"2-digit"}),Bu=new Intl.DateTimeFormat("en-GB",
{hour:"2-digit",minute:"2-digit"}),Gu=new Intl.DateTimeFormat("en-GB",{weekday:"short",day:"numeric",month:"short"}),ju=new Intl.
DateTimeFormat("en-GB",{dateStyle:"medium",timeStyle:"long"}),qu="–",lr=e=>t=>t==null?qu:e(t),pt=lr(e=>Math.abs(e)<10?
nr.format(e):tr.format(e)),Ge=lr(e=>e<1e3?\`\${pt(e)} ms\`:e<6e4?\`\${nr.format(e/1e3)} s\`:\`\${tr.format(e/6e4)} min\`),Qn=lr(e=>e<
2**30?\`\${pt(e/2**20)} MiB\`:\`\${nr.format(e/2**30)} GiB\`),Ut=e=>Uu.format(e),Ks=e=>Bu.format(e),no=e=>Gu.format(e),Ys=e=>ju.
format(e),Le=(e,t,n=\`\${t}s\`)=>\`\${tr.format(e)} \${e===1?t:n}\`;var Js="sworm token",or=sessionStorage.getItem(Js)??"",Qs=e=>{or=e,sessionStorage.setItem(Js,e)},kl=class extends Error{},
lo=e=>e instanceof TypeError?"The node does not respond":e.message,bn=async(e,{body:t,signal:n}={})=>{let l=or===""?{}:{
authorization:\`Bearer \${or}\`};t!==void 0&&(l["content-type"]="application/json");let o=t===void 0?{}:{method:"POST",body:JSON.
stringify(t)},s=await fetch(e,{headers:l,...o,...n===void 0?{}:{signal:n}});if(s.ok)return s;let{error:i}=await s.json().
catch(()=>({})),c=i??\`The node responded with status \${s.status}\`;throw s.status===401?new kl(c):new Error(c)},xl=(e,t)=>{
let n=Object.entries(t).filter(([,o])=>o!==void 0&&o!==""),l=new URLSearchParams(n.map(([o,s])=>[o,String(s)])).toString();
return l===""?e:\`\${e}?\${l}\`};var Ku=2e3,Yu=e=>{let t,n=()=>{document.hidden?(t?.abort(),t=void 0):t===void 0&&(t=new AbortController,e(t.signal))};return document.
addEventListener("visibilitychange",n),n(),()=>{document.removeEventListener("visibilitychange",n),t?.abort()}},Zs=(e,t,n,l)=>{
let[{of:o,...s},i]=ot({});return ft(()=>Yu(async c=>{let h=m=>{c.aborted||i({data:m,of:e})};for(;!c.aborted;){try{await l(
await bn(e,{signal:c}),h)}catch(m){if(c.aborted)return;i(({data:y,of:g=e})=>({...y===void 0?{}:{data:y,of:g},error:lo(m),
needsToken:m instanceof kl}))}await new Promise(m=>setTimeout(m,t))}}),[e,t,n]),{...s,isStale:o!==e}},ze=(e,t,n,l=0)=>Zs(
xl(e,t),n,l,async(o,s)=>s(await o.json())),Ju=/^event: (\\w+)\\ndata: (.*)$/ms,Xs=e=>Zs(xl("view",e),Ku,0,async({body:t},n)=>{
let l=t.pipeThrough(new TextDecoderStream).getReader(),o="";for(let s=await l.read();!s.done;s=await l.read()){let i=(o+
s.value).split(\`

\`);o=i.pop();for(let c of i){let[,h,m]=Ju.exec(c)??[];if(h==="value"&&n(JSON.parse(m)),h==="end")throw new Error(JSON.parse(
m))}}});var Qu=e=>{try{return decodeURIComponent(e)}catch{return e}},Zu=e=>{let[t="",n=""]=e.replace(/^#?\\/?/,"").split(/\\?(.*)/s);
return{path:t.split("/").map(Qu),query:Object.fromEntries(new URLSearchParams(n))}},_e=(e,t={})=>xl(\`#/\${e.map(n=>encodeURIComponent(
n.toWellFormed())).join("/")}\`,t),oo=e=>_e(["node",e]),Zn=(e,t)=>_e(["process",e,t]),kt=(e,t=!1)=>{if(!t)return void(location.
hash=e);history.replaceState(null,"",e),dispatchEvent(new Event("hashchange"))},rt=()=>{let[e,t]=ot(location.hash);return ft(
()=>{let n=()=>t(location.hash);return addEventListener("hashchange",n),()=>removeEventListener("hashchange",n)},[]),Zu(
e)};var Xu=0;function u(e,t,n,l,o,s){t||(t={});var i,c,h=t;if("ref"in h)for(c in h={},t)c=="ref"?i=t[c]:h[c]=t[c];var m={type:e,props:h,
key:n,ref:i,__k:null,__:null,__b:0,__e:null,__c:null,constructor:void 0,__v:--Xu,__i:-1,__u:0,__source:o,__self:s};if(typeof e==
"function"&&(i=e.defaultProps))for(c in i)h[c]===void 0&&(h[c]=i[c]);return ce.vnode&&ce.vnode(m),m}var dt=({node:e})=>u("a",{href:oo(e),children:e}),Pt=({class:e,name:t,sworm:n})=>u("a",{class:e,href:Zn(n,t),children:t}),
Bt=({children:e,level:t})=>u("span",{class:\`status \${t}\`,children:e}),sn=({ms:e})=>{let t=no(e)===no(Date.now());return u(
"time",{dateTime:new Date(e).toISOString(),title:Ys(e),children:t?Ut(e):\`\${no(e)}, \${Ut(e)}\`})},Xe=({children:e,live:{data:t,
error:n}})=>u(K,{children:[n===void 0?null:u("p",{class:"error",role:"alert",children:n}),t===void 0?n===void 0?u("p",{class:"\\
empty",children:"Loading…"}):null:e(t)]});var ec=2e3,tc=100,ei={"":{label:"All",kinds:[]},problems:{label:"Problems",kinds:["Crashed","GivenUp","StateLost","State\\
Unreachable","StateDropped","CastDropped","TimerFailed","TimerDropped","StartFailed","AliasLost","LeaseLost","NodeDied",
"Conflict"]},nodes:{label:"Nodes",kinds:["NodeJoined","NodeLeft","NodeSuspected","NodeDied","NodeCordoned","NodeUncordon\\
ed","Returned","Forgotten","LeaseLost","LeaseRegained"]},moves:{label:"Moves",kinds:["Moved"]},processes:{label:"Starts \\
and stops",kinds:["Started","Stopped","Passivated","Restored","Followed"]}},nc={warning:"warning",error:"critical"},lc=({
atMs:e,count:t,level:n,names:l,node:o,sworm:s,text:i,untilMs:c})=>{let h=s===void 0,[m]=l,y=h?oo(o):l.length===1?Zn(s,m):
void 0;return u("li",{children:[u(sn,{ms:c}),u("div",{children:[n==="info"?null:u(Bt,{level:nc[n],children:n})," ",y===void 0?
i:u("a",{href:y,children:i})," ",h?null:u("small",{children:["on ",u(dt,{node:o})]}),t>1&&Ut(e)!==Ut(c)?u("small",{children:[
", since ",Ut(e)]}):null,h||l.length<2?null:u("div",{class:"names",children:[l.map(g=>u(Pt,{name:g,sworm:s},g)),t>l.length?
u("small",{children:["and ",Le(t-l.length,"other")]}):null]})]})]})},oc=({atMs:e,kind:t,node:n,sworm:l="",text:o})=>[e,n,
t,l,o].join(" "),ti=()=>{let{query:{before:e,group:t=""}}=rt(),n=ei[t]?.kinds.join()??"",l=ze("happened",{kinds:n,before:e,
limit:tc},ec);return u("section",{"aria-labelledby":"events",children:[u("header",{children:[u("h2",{id:"events",children:"\\
Events"}),u("nav",{class:"choices","aria-label":"Kinds of events",children:Object.entries(ei).map(([o,{label:s}])=>u("a",
{href:_e(["events"],{group:o}),"aria-current":o===t?"true":void 0,children:s},o))})]}),u(Xe,{live:l,children:({events:o,
next:s})=>u(K,{children:[o.length===0?u("p",{class:"empty",children:"Nothing happened"}):null,u("ol",{class:"list timeli\\
ne",children:o.map(i=>u(lc,{...i},oc(i)))}),u("p",{class:"pages",children:[e===void 0?null:u("a",{href:_e(["events"],{group:t}),
children:"Latest events"}),s===void 0?null:u("a",{href:_e(["events"],{group:t,before:s}),children:"Earlier events"})]})]})})]})};var li=e=>e>=48&&e<=57,ni=(e,t)=>{let n=t;for(;n<e.length&&li(e.charCodeAt(n));)n++;return n},Xn=(e,t)=>{let n=0;for(;n<
e.length&&n<t.length&&e.charCodeAt(n)===t.charCodeAt(n);)n++;let l=n;for(;l>0&&li(e.charCodeAt(l-1));)l--;let[o,s]=[ni(e,
l),ni(t,l)];if(o>l&&s>l&&o!==s)return o-s;let[i,c]=[e.charCodeAt(n),t.charCodeAt(n)];return n===e.length||n===t.length?e.
length-t.length:i-c};var el=(e,t)=>{let n=Object.entries(e);return Object.fromEntries(n.map(([l,o])=>[l,t(o)]))};var ro=e=>{let t=e[0]?.length??0,n=e.map(l=>l.findIndex(o=>o!==null)).filter(l=>l>=0);return Math.max(0,Math.min(...n,t-
12))};var rc=6e4,sc=3,ic=50,ac=250,rr=e=>{let t=e.filter(n=>n!==null).sort((n,l)=>n-l);return t[t.length>>1]??null},uc=e=>e.filter(
t=>t!==null).length>e.length/2?rr(e):null,cc=({cordoned:e,isSilent:t,status:n},{lag:l,p99:o},s)=>n==="dead"?["critical",
"dead"]:n!=="alive"?["warning",n]:t?["unknown","no data"]:l!==null&&l>ac?["warning","overloaded"]:o!==null&&o>s?["warnin\\
g","slow"]:["ok",e?"cordoned":"alive"],oi={critical:0,warning:1,unknown:2,ok:3},tl=({everyMs:e,nodes:t})=>{let n=Math.max(
1,Math.round(rc/e)),l=t.map(({series:i})=>el(i,c=>c.slice(-n))),o=l.map(i=>el(i,rr)),s=Math.max(ic,(rr(o.map(({p99:i})=>i))??
0)*sc);return t.map((i,c)=>{let h=o[c],[m,y]=cc(i,el(l[c],uc),s);return{node:i,level:m,status:y,recent:h}}).sort((i,c)=>oi[i.
level]-oi[c.level]||Xn(i.node.node,c.node.node))};var fc={ok:"✓",warning:"!",critical:"✕"},sr=8,pc=({nodes:e})=>u(K,{children:["Look at ",e.slice(0,sr).map(({node:{node:t},
status:n},l)=>u("span",{children:[l===0?"":", ",u(dt,{node:t})," (",n,")"]},t)),e.length>sr?\` and \${Le(e.length-sr,"more\\
 node")}\`:null]}),ri=({live:{data:e,error:t}})=>{if(t!==void 0)return u("p",{class:"health critical",role:"alert",children:[
"✕ ",t]});if(e===void 0)return u("p",{class:"health",children:"Loading…"});let{findings:n,level:l,text:o}=e.health,s=tl(
e).filter(({level:c})=>c==="warning"||c==="critical"),i=l==="ok"&&s.length>0?"warning":l;return u("div",{class:\`health \${i}\`,
children:[u("p",{role:"status",children:[u("span",{"aria-hidden":"true",children:fc[i]})," ",s.length===0?o:l==="ok"?"":
\`\${o}. \`,s.length===0?null:u(pc,{nodes:s})]}),n.length===0?null:u("details",{children:[u("summary",{children:"What is wr\\
ong, and what to do"}),u("ul",{children:n.map(({advice:c,text:h})=>u("li",{children:[h,c===void 0?null:u("small",{children:c})]},
h))})]})]})};var si=[5,15,60],dc=15,ir=({query:e})=>si.find(t=>String(t)===e.minutes)??dc,nl=({minutes:e})=>{let{path:t,query:n}=rt();
return u("label",{class:"period",children:["Last"," ",u("select",{value:e,onChange:({currentTarget:{value:l}})=>kt(_e(t,
{...n,minutes:l}),!0),children:si.map(l=>u("option",{value:l,children:[l," minutes"]},l))})]})};var mc=(e,t)=>typeof e=="string"&&typeof t=="string"?Xn(e,t):Number(e??-1)-Number(t??-1),hc=(e,t,n)=>{let l=t.find(({id:s})=>s===
n.replace(/^-/,""));if(l===void 0)return e;let o=n.startsWith("-")?-1:1;return e.toSorted((s,i)=>o*mc(l.value(s),l.value(
i)))},Sn=({caption:e,columns:t,empty:n,keyOf:l,rows:o,sort:s=""})=>{let{path:i,query:c}=rt(),h=c.sort??s,m=({id:d,isText:w})=>{
let[x,P]=w?[d,\`-\${d}\`]:[\`-\${d}\`,d];kt(_e(i,{...c,sort:h===x?P:x}),!0)},y=d=>h===d?"ascending":h===\`-\${d}\`?"descending":"\\
none",g=({isMinor:d,isText:w})=>\`\${w?"":"number"} \${d?"minor":""}\`.trim();return o.length===0?u("p",{class:"empty",children:n}):
u("table",{children:[u("caption",{class:"unseen",children:e}),u("thead",{children:u("tr",{children:t.map(d=>u("th",{scope:"\\
col",class:g(d),"aria-sort":y(d.id),children:u("button",{type:"button",onClick:()=>m(d),children:d.label})},d.id))})}),u(
"tbody",{children:hc(o,t,h).map(d=>u("tr",{children:t.map(w=>u("td",{class:g(w),children:w.show(d)},w.id))},l(d)))})]})};var _c=3e3,Tl={waiting:"waiting for the process",handler:"in the handler",replicas:"copying the state",store:"writing to\\
 the store",busy:"waiting for the busy event loop"},gc=({mostly:e,parts:t})=>{let n=Object.values(t).reduce((o,s)=>o+s,0),
l=Object.entries(t).map(([o,s])=>\`\${Tl[o]}: \${Ge(s)}\`);return u("span",{class:"parts",title:l.join(\`
\`),children:[u("span",{class:"bar","aria-hidden":"true",children:Object.entries(t).map(([o,s])=>u("i",{class:o,style:{width:\`\${s/
n*100}%\`}},o))}),Tl[e]]})},ii=[{id:"message",label:"Message",isText:!0,value:({message:e})=>e,show:({message:e,sworm:t,type:n})=>u(
K,{children:[u("strong",{children:e})," ",u("small",{children:["to ",n," of ",t]})]})},{id:"calls",label:"Calls",value:({
calls:e})=>e,show:({calls:e})=>pt(e)},{id:"errors",label:"Failed",isMinor:!0,value:({errors:e})=>e,show:({errors:e})=>u(
"span",{class:e>0?"bad":"",children:pt(e)})},{id:"mean",label:"Mean",isMinor:!0,value:({mean:e})=>e,show:({mean:e})=>Ge(
e)},{id:"p99",label:"p99",value:({p99:e})=>e,show:({p99:e})=>Ge(e)},{id:"mostly",label:"Most of the time",isText:!0,value:({
mostly:e})=>Tl[e],show:e=>u(gc,{...e})},{id:"slowest",label:"Slowest on",isText:!0,isMinor:!0,value:e=>ai(e)?.node??"",show:e=>{
let t=ai(e);return t===void 0?null:u(K,{children:[u(dt,{...t})," ",u("small",{children:Ge(t.p99)})]})}}],ai=({nodes:e})=>e.
toSorted((t,n)=>n.p99-t.p99)[0],yc=(e,t)=>e.flatMap(n=>{let l=n.nodes.find(({node:o})=>o===t);return l===void 0?[]:[{...n,
...l,nodes:[]}]}),ar=({minutes:e,node:t})=>{let n=ze("messages",{minutes:e},_c),l=t===void 0?ii:ii.filter(({id:o})=>o!==
"slowest");return u(Xe,{live:n,children:({messages:o,silent:s})=>u(K,{children:[u(Sn,{caption:"Messages with their respo\\
nse times",columns:l,rows:t===void 0?o:yc(o,t),keyOf:({message:i,sworm:c,type:h})=>JSON.stringify([c,h,i]),sort:"-p99",empty:\`\\
No calls in the last \${Le(e,"minute")}\`}),s.length>0&&t===void 0?u("p",{class:"hint",children:["Without the calls of ",s.
join(", "),", which sent no data"]}):null]})})},ui=({minutes:e})=>u("section",{"aria-labelledby":"messages",children:[u(
"header",{children:[u("h2",{id:"messages",children:"Messages"}),u(nl,{minutes:e})]}),u(ar,{minutes:e})]});var vc="uplot",wc="u-hz",bc="u-vt",Sc="u-title",kc="u-wrap",xc="u-under",Tc="u-over",Ec="u-axis",Tn="u-off",Rc="u-select",
Mc="u-cursor-x",Ac="u-cursor-y",Lc="u-cursor-pt",Pc="u-legend",Cc="u-live",Dc="u-inline",Oc="u-series",Nc="u-marker",ci="\\
u-label",Fc="u-value",Rl="width",Ml="height";var fi="bottom",ll="left",ur="right",Er="#000",pi=Er+"0",cr="mousemove",di="mousedown",fr="mouseup",mi="mouseenter",hi="\\
mouseleave",_i="dblclick",Hc="resize",Vc="scroll",gi="change",co="dppxchange",Rr="--",cl=typeof window<"u",_r=cl?document:
null,rl=cl?window:null,Ic=cl?navigator:null,ie,so;function gr(){let e=devicePixelRatio;ie!=e&&(ie=e,so&&vr(gi,so,gr),so=
matchMedia(\`(min-resolution: \${ie-.001}dppx) and (max-resolution: \${ie+.001}dppx)\`),En(gi,so,gr),rl.dispatchEvent(new CustomEvent(
co)))}function mt(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function yr(e,t){let n=e.classList;n.contains(
t)&&n.remove(t)}function we(e,t,n){e.style[t]=n+"px"}function Ct(e,t,n,l){let o=_r.createElement(e);return t!=null&&mt(o,
t),n?.insertBefore(o,l),o}function xt(e,t){return Ct("div",e,t)}var yi=new WeakMap;function Gt(e,t,n,l,o){let s="transla\\
te("+t+"px,"+n+"px)",i=yi.get(e);s!=i&&(e.style.transform=s,yi.set(e,s),t<0||n<0||t>l||n>o?mt(e,Tn):yr(e,Tn))}var vi=new WeakMap;
function wi(e,t,n){let l=t+n,o=vi.get(e);l!=o&&(vi.set(e,l),e.style.background=t,e.style.borderColor=n)}var bi=new WeakMap;
function Si(e,t,n,l){let o=t+""+n,s=bi.get(e);o!=s&&(bi.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=
l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0)}var Mr={passive:!0},Wc={...Mr,capture:!0};function En(e,t,n,l){t.addEventListener(
e,n,l?Wc:Mr)}function vr(e,t,n,l){t.removeEventListener(e,n,Mr)}cl&&gr();function Dt(e,t,n,l){let o;n=n||0,l=l||t.length-
1;let s=l<=2147483647;for(;l-n>1;)o=s?n+l>>1:ht((n+l)/2),t[o]<e?n=o:l=o;return e-t[n]<=t[l]-e?n:l}function Ji(e){return(n,l,o)=>{
let s=-1,i=-1;for(let c=l;c<=o;c++)if(e(n[c])){s=c;break}for(let c=o;c>=l;c--)if(e(n[c])){i=c;break}return[s,i]}}var Qi=e=>e!=
null,Zi=e=>e!=null&&e>0,mo=Ji(Qi),$c=Ji(Zi);function zc(e,t,n,l=0,o=!1){let s=o?$c:mo,i=o?Zi:Qi;[t,n]=s(e,t,n);let c=e[t],
h=e[t];if(t>-1)if(l==1)c=e[t],h=e[n];else if(l==-1)c=e[n],h=e[t];else for(let m=t;m<=n;m++){let y=e[m];i(y)&&(y<c?c=y:y>
h&&(h=y))}return[c??de,h??-de]}function ho(e,t,n,l){let o=Ti(e),s=Ti(t);e==t&&(o==-1?(e*=n,t/=n):(e/=n,t*=n));let i=n==10?
Jt:Xi,c=o==1?ht:Tt,h=s==1?Tt:ht,m=c(i(Ne(e))),y=h(i(Ne(t))),g=sl(n,m),d=sl(n,y);return n==10&&(m<0&&(g=me(g,-m)),y<0&&(d=
me(d,-y))),l||n==2?(e=g*o,t=d*s):(e=la(e,g),t=_o(t,d)),[e,t]}function Ar(e,t,n,l){let o=ho(e,t,n,l);return e==0&&(o[0]=0),
t==0&&(o[1]=0),o}var Lr=.1,ki={mode:3,pad:Lr},Ll={pad:0,soft:null,mode:0},Uc={min:Ll,max:Ll};function fo(e,t,n,l){return go(
n)?xi(e,t,n):(Ll.pad=n,Ll.soft=l?0:null,Ll.mode=l?3:0,xi(e,t,Uc))}function re(e,t){return e??t}function Bc(e,t,n){for(t=
re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=null)return!0;t++}return!1}function xi(e,t,n){let l=n.min,o=n.max,s=re(l.pad,
0),i=re(o.pad,0),c=re(l.hard,-de),h=re(o.hard,de),m=re(l.soft,de),y=re(o.soft,-de),g=re(l.mode,0),d=re(o.mode,0),w=t-e,x=Jt(
w),P=et(Ne(e),Ne(t)),D=Jt(P),N=Ne(D-x);(w<1e-24||N>10)&&(w=0,(e==0||t==0)&&(w=1e-24,g==2&&m!=de&&(s=0),d==2&&y!=-de&&(i=
0)));let S=w||P||1e3,F=Jt(S),R=sl(10,ht(F)),B=S*(w==0?e==0?.1:1:s),A=me(la(e-B,R/10),24),Y=e>=m&&(g==1||g==3&&A<=m||g==2&&
A>=m)?m:de,G=et(c,A<Y&&e>=Y?Y:Ot(Y,A)),Q=S*(w==0?t==0?.1:1:i),$=me(_o(t+Q,R/10),24),E=t<=y&&(d==1||d==3&&$>=y||d==2&&$<=
y)?y:-de,Z=Ot(h,$>E&&t<=E?E:et(E,$));return G==Z&&G==0&&(Z=100),[G,Z]}var Gc=new Intl.NumberFormat(cl?Ic.language:"en-US"),
Pr=e=>Gc.format(e),_t=Math,uo=_t.PI,Ne=_t.abs,ht=_t.floor,Oe=_t.round,Tt=_t.ceil,Ot=_t.min,et=_t.max,sl=_t.pow,Ti=_t.sign,
Jt=_t.log10,Xi=_t.log2,jc=(e,t=1)=>_t.sinh(e)*t,pr=(e,t=1)=>_t.asinh(e/t),de=1/0;function Ei(e){return(Jt((e^e>>31)-(e>>
31))|0)+1}function wr(e,t,n){return Ot(et(e,t),n)}function ea(e){return typeof e=="function"}function te(e){return ea(e)?
e:()=>e}var qc=()=>{},ta=e=>e,na=(e,t)=>t,Kc=e=>null,Ri=e=>!0,Mi=(e,t)=>e==t,Yc=/\\.\\d*?(?=9{6,}|0{6,})/gm,Rn=e=>{if(ra(e)||
un.has(e))return e;let t=\`\${e}\`,n=t.match(Yc);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,s]=t.
split("e");return+\`\${Rn(o)}e\${s}\`}return me(e,l)};function kn(e,t){return Rn(me(Rn(e/t))*t)}function _o(e,t){return Rn(Tt(
Rn(e/t))*t)}function la(e,t){return Rn(ht(Rn(e/t))*t)}function me(e,t=0){if(ra(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);
return Oe(l)/n}var un=new Map;function oa(e){return((""+e).split(".")[1]||"").length}function Cl(e,t,n,l){let o=[],s=l.map(
oa);for(let i=t;i<n;i++){let c=Ne(i),h=me(sl(e,i),c);for(let m=0;m<l.length;m++){let y=e==10?+\`\${l[m]}e\${i}\`:l[m]*h,g=(i>=
0?0:c)+(i>=s[m]?0:s[m]),d=e==10?y:me(y,g);o.push(d),un.set(d,g)}}return o}var Pl={},Cr=[],il=[null,null],an=Array.isArray,
ra=Number.isInteger,Jc=e=>e===void 0;function Ai(e){return typeof e=="string"}function go(e){let t=!1;if(e!=null){let n=e.
constructor;t=n==null||n==Object}return t}function Qc(e){return e!=null&&typeof e=="object"}var Zc=Object.getPrototypeOf(
Uint8Array),sa="__proto__";function al(e,t=go){let n;if(an(e)){let l=e.find(o=>o!=null);if(an(l)||t(l)){n=Array(e.length);
for(let o=0;o<e.length;o++)n[o]=al(e[o],t)}else n=e.slice()}else if(e instanceof Zc)n=e.slice();else if(t(e)){n={};for(let l in e)
l!=sa&&(n[l]=al(e[l],t))}else n=e;return n}function Pe(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)
o!=sa&&(go(e[o])?Pe(e[o],al(l[o])):e[o]=al(l[o]))}return e}var Xc=0,ef=1,tf=2;function nf(e,t,n){for(let l=0,o,s=-1;l<t.
length;l++){let i=t[l];if(i>s){for(o=i-1;o>=0&&e[o]==null;)e[o--]=null;for(o=i+1;o<n&&e[o]==null;)e[s=o++]=null}}}function lf(e,t){
if(sf(e)){let i=e[0].slice();for(let c=1;c<e.length;c++)i.push(...e[c].slice(1));return af(i[0])||(i=rf(i)),i}let n=new Set;
for(let i=0;i<e.length;i++){let h=e[i][0],m=h.length;for(let y=0;y<m;y++)n.add(h[y])}let l=[Array.from(n).sort((i,c)=>i-
c)],o=l[0].length,s=new Map;for(let i=0;i<o;i++)s.set(l[0][i],i);for(let i=0;i<e.length;i++){let c=e[i],h=c[0];for(let m=1;m<
c.length;m++){let y=c[m],g=Array(o).fill(void 0),d=t?t[i][m]:ef,w=[];for(let x=0;x<y.length;x++){let P=y[x],D=s.get(h[x]);
P===null?d!=Xc&&(g[D]=P,d==tf&&w.push(D)):g[D]=P}nf(g,w,o),l.push(g)}}return l}var of=typeof queueMicrotask>"u"?e=>Promise.
resolve().then(e):queueMicrotask;function rf(e){let t=e[0],n=t.length,l=Array(n);for(let s=0;s<l.length;s++)l[s]=s;l.sort(
(s,i)=>t[s]-t[i]);let o=[];for(let s=0;s<e.length;s++){let i=e[s],c=Array(n);for(let h=0;h<n;h++)c[h]=i[l[h]];o.push(c)}
return o}function sf(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=
t){for(let s=0;s<n;s++)if(o[s]!=t[s])return!1}}return!0}function af(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-
1;for(;l<=o&&e[l]==null;)l++;for(;o>=l&&e[o]==null;)o--;if(o<=l)return!0;let s=et(1,ht((o-l+1)/t));for(let i=e[l],c=l+s;c<=
o;c+=s){let h=e[c];if(h!=null){if(h<=i)return!1;i=h}}return!0}var ia=["January","February","March","April","May","June",
"July","August","September","October","November","December"],aa=["Sunday","Monday","Tuesday","Wednesday","Thursday","Fri\\
day","Saturday"];function ua(e){return e.slice(0,3)}var uf=aa.map(ua),cf=ia.map(ua),ff={MMMM:ia,MMM:cf,WWWW:aa,WWW:uf};function El(e){
return(e<10?"0":"")+e}function pf(e){return(e<10?"00":e<100?"0":"")+e}var df={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+
"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>El(e.getMonth()+1),M:e=>e.getMonth()+
1,DD:e=>El(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>El(e.getHours()),
H:e=>e.getHours(),h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=
12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>El(e.getMinutes()),m:e=>e.getMinutes(),ss:e=>El(e.getSeconds()),s:e=>e.
getSeconds(),fff:e=>pf(e.getMilliseconds())};function Dr(e,t){t=t||ff;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;for(;o=l.exec(
e);)n.push(o[0][0]=="{"?df[o[1]]:o[0]);return s=>{let i="";for(let c=0;c<n.length;c++)i+=typeof n[c]=="string"?n[c]:n[c](
s,t);return i}}var mf=new Intl.DateTimeFormat().resolvedOptions().timeZone;function hf(e,t){let n;return t=="UTC"||t=="E\\
tc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==mf?n=e:(n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(
e.getMilliseconds())),n}var ca=e=>e%1==0,po=[1,2,2.5,5],_f=Cl(10,-32,0,po),fa=Cl(10,0,32,po),gf=fa.filter(ca),xn=_f.concat(
fa),Or=\`
\`,pa="{YYYY}",Li=Or+pa,da="{M}/{D}",Al=Or+da,io=Al+"/{YY}",ma="{aa}",yf="{h}:{mm}",ol=yf+ma,Pi=Or+ol,Ci=":{ss}",ue=null;
function ha(e){let t=e*1e3,n=t*60,l=n*60,o=l*24,s=o*30,i=o*365,h=(e==1?Cl(10,0,3,po).filter(ca):Cl(10,-3,0,po)).concat([
t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,l,l*2,l*3,l*4,l*6,l*8,l*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,s,s*2,s*
3,s*4,s*6,i,i*2,i*5,i*10,i*25,i*50,i*100]),m=[[i,pa,ue,ue,ue,ue,ue,ue,1],[o*28,"{MMM}",Li,ue,ue,ue,ue,ue,1],[o,da,Li,ue,
ue,ue,ue,ue,1],[l,"{h}"+ma,io,ue,Al,ue,ue,ue,1],[n,ol,io,ue,Al,ue,ue,ue,1],[t,Ci,io+" "+ol,ue,Al+" "+ol,ue,Pi,ue,1],[e,Ci+
".{fff}",io+" "+ol,ue,Al+" "+ol,ue,Pi,ue,1]];function y(g){return(d,w,x,P,D,N)=>{let S=[],F=D>=i,R=D>=s&&D<i,B=g(x),A=me(
B*e,3),Y=dr(B.getFullYear(),F?0:B.getMonth(),R||F?1:B.getDate()),G=me(Y*e,3);if(R||F){let Q=R?D/s:0,$=F?D/i:0,E=A==G?A:me(
dr(Y.getFullYear()+$,Y.getMonth()+Q,1)*e,3),Z=new Date(Oe(E/e)),H=Z.getFullYear(),j=Z.getMonth();for(let z=0;E<=P;z++){let ne=dr(
H+$*z,j+Q*z,1),W=ne-g(me(ne*e,3));E=me((+ne+W)*e,3),E<=P&&S.push(E)}}else{let Q=D>=o?o:D,$=ht(x)-ht(A),E=G+$+_o(A-G,Q);S.
push(E);let Z=g(E),H=Z.getHours()+Z.getMinutes()/n+Z.getSeconds()/l,j=D/l,z=d.axes[w]._space,ne=N/z;for(;E=me(E+D,e==1?0:
3),!(E>P);)if(j>1){let W=ht(me(H+j,6))%24,le=g(E).getHours()-W;le>1&&(le=-1),E-=le*l,H=(H+j)%24;let fe=S[S.length-1];me(
(E-fe)/D,3)*ne>=.7&&S.push(E)}else S.push(E)}return S}}return[h,m,y]}var[vf,wf,bf]=ha(1),[Sf,kf,xf]=ha(.001);Cl(2,-53,53,
[1]);function Di(e,t){return e.map(n=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Oi(e,t){return(n,l,o,s,i)=>{
let c=t.find(x=>i>=x[0])||t[t.length-1],h,m,y,g,d,w;return l.map(x=>{let P=e(x),D=P.getFullYear(),N=P.getMonth(),S=P.getDate(),
F=P.getHours(),R=P.getMinutes(),B=P.getSeconds(),A=D!=h&&c[2]||N!=m&&c[3]||S!=y&&c[4]||F!=g&&c[5]||R!=d&&c[6]||B!=w&&c[7]||
c[1];return h=D,m=N,y=S,g=F,d=R,w=B,A(P)})}}function Tf(e,t){let n=Dr(t);return(l,o,s,i,c)=>o.map(h=>n(e(h)))}function dr(e,t,n){
return new Date(e,t,n)}function Ni(e,t){return t(e)}var Ef="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Fi(e,t){return(n,l,o,s)=>s==
null?Rr:t(e(l))}function Rf(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}
function Mf(e,t){return e.series[t].fill(e,t)}var Af={show:!0,live:!0,isolate:!1,mount:qc,markers:{show:!0,width:2,stroke:Rf,
fill:Mf,dash:"solid"},idx:null,idxs:null,values:[]};function Lf(e,t){let n=e.cursor.points,l=xt(),o=n.size(e,t);we(l,Rl,
o),we(l,Ml,o);let s=o/-2;we(l,"marginLeft",s),we(l,"marginTop",s);let i=n.width(e,t,o);return i&&we(l,"borderWidth",i),l}
function Pf(e,t){let n=e.series[t].points;return n._fill||n._stroke}function Cf(e,t){let n=e.series[t].points;return n._stroke||
n._fill}function Df(e,t){return e.series[t].points.size}var mr=[0,0];function Of(e,t,n){return mr[0]=t,mr[1]=n,mr}function ao(e,t,n,l=!0){
return o=>{o.button==0&&(!l||o.target==t)&&n(o)}}function hr(e,t,n,l=!0){return o=>{(!l||o.target==t)&&n(o)}}var Nf={show:!0,
x:!0,y:!0,lock:!1,move:Of,points:{one:!1,show:Lf,size:Df,width:0,stroke:Cf,fill:Pf},bind:{mousedown:ao,mouseup:ao,click:ao,
dblclick:ao,mousemove:hr,mouseleave:hr,mouseenter:hr},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),
t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},
left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},_a={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},Nr=Pe({},_a,
{filter:na}),ga=Pe({},Nr,{size:10}),ya=Pe({},_a,{show:!1}),Fr='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helve\\
tica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',
va="bold "+Fr,wa=1.5,Hi={show:!0,scale:"x",stroke:Er,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:va,
side:2,grid:Nr,ticks:ga,border:ya,font:Fr,lineGap:wa,rotate:0},Ff="Value",Hf="Time",Vi={show:!0,scale:"x",auto:!1,sorted:1,
min:de,max:-de,idxs:[]};function Vf(e,t,n,l,o){return t.map(s=>s==null?"":Pr(s))}function If(e,t,n,l,o,s,i){let c=[],h=un.
get(o)||0;n=i?n:me(_o(n,o),h);for(let m=n;m<=l;m=me(m+o,h))c.push(Object.is(m,-0)?0:m);return c}function br(e,t,n,l,o,s,i){
let c=[],h=e.scales[e.axes[t].scale].log,m=h==10?Jt:Xi,y=ht(m(n));o=sl(h,y),h==10&&(o=xn[Dt(o,xn)]);let g=n,d=o*h;h==10&&
(d=xn[Dt(d,xn)]);do c.push(g),g=g+o,h==10&&!un.has(g)&&(g=me(g,un.get(o))),g>=d&&(o=g,d=o*h,h==10&&(d=xn[Dt(d,xn)]));while(g<=
l);return c}function Wf(e,t,n,l,o,s,i){let h=e.scales[e.axes[t].scale].asinh,m=l>h?br(e,t,et(h,n),l,o):[h],y=l>=0&&n<=0?
[0]:[];return(n<-h?br(e,t,et(h,-l),-n,o):[h]).reverse().map(d=>-d).concat(y,m)}var ba=/./,$f=/[12357]/,zf=/[125]/,Ii=/1/,
Sr=(e,t,n,l)=>e.map((o,s)=>t==4&&o==0||s%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function Uf(e,t,n,l,o){let s=e.
axes[n],i=s.scale,c=e.scales[i],h=e.valToPos,m=s._space,y=h(10,i),g=h(9,i)-y>=m?ba:h(7,i)-y>=m?$f:h(5,i)-y>=m?zf:Ii;if(g==
Ii){let d=Ne(h(1,i)-y);if(d<m)return Sr(t.slice().reverse(),c.distr,g,Tt(m/d)).reverse()}return Sr(t,c.distr,g,1)}function Bf(e,t,n,l,o){
let s=e.axes[n],i=s.scale,c=s._space,h=e.valToPos,m=Ne(h(1,i)-h(2,i));return m<c?Sr(t.slice().reverse(),3,ba,Tt(c/m)).reverse():
t}function Gf(e,t,n,l){return l==null?Rr:t==null?"":Pr(t)}var Wi={show:!0,scale:"y",stroke:Er,space:30,gap:5,alignTo:1,size:50,
labelGap:0,labelSize:30,labelFont:va,side:3,grid:Nr,ticks:ga,border:ya,font:Fr,lineGap:wa,rotate:0};function jf(e,t){let n=3+
(e||1)*2;return me(n*t,3)}function qf(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],s=e.valToPos(o[l[0]],n,!0),i=e.valToPos(
o[l[1]],n,!0),c=Ne(i-s),h=e.series[t],m=c/(h.points.space*ie);return l[1]-l[0]<=m}var $i={scale:null,auto:!0,sorted:0,min:de,
max:-de},Sa=(e,t,n,l,o)=>o,zi={show:!0,auto:!0,sorted:0,gaps:Sa,alpha:1,facets:[Pe({},$i,{scale:"x"}),Pe({},$i,{scale:"y"})]},
Ui={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Sa,alpha:1,points:{show:qf,filter:null},values:null,min:de,max:-de,
idxs:[],path:null,clip:null};function Kf(e,t,n,l,o){return n/10}var ka={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,
max:null,dir:1,ori:0},Yf=Pe({},ka,{time:!1,ori:1}),Bi={};function xa(e,t){let n=Bi[e];return n||(n={key:e,plots:[],sub(l){
n.plots.push(l)},unsub(l){n.plots=n.plots.filter(o=>o!=l)},pub(l,o,s,i,c,h,m){for(let y=0;y<n.plots.length;y++)n.plots[y]!=
o&&n.plots[y].pub(l,o,s,i,c,h,m)}},e!=null&&(Bi[e]=n)),n}var ul=1,kr=2;function Mn(e,t,n){let l=e.mode,o=e.series[t],s=l==
2?e._data[t]:e._data,i=e.scales,c=e.bbox,h=s[0],m=l==2?s[1]:s[t],y=l==2?i[o.facets[0].scale]:i[e.series[0].scale],g=l==2?
i[o.facets[1].scale]:i[o.scale],d=c.left,w=c.top,x=c.width,P=c.height,D=e.valToPosH,N=e.valToPosV;return y.ori==0?n(o,h,
m,y,g,D,N,d,w,x,P,vo,fl,bo,Ea,Ma):n(o,h,m,y,g,N,D,w,d,P,x,wo,pl,Ir,Ra,Aa)}function Hr(e,t){let n=0,l=0,o=re(e.bands,Cr);
for(let s=0;s<o.length;s++){let i=o[s];i.series[0]==t?n=i.dir:i.series[1]==t&&(i.dir==1?l|=1:l|=2)}return[n,l==1?-1:l==2?
1:l==3?2:0]}function Jf(e,t,n,l,o){let s=e.mode,i=e.series[t],c=s==2?i.facets[1].scale:i.scale,h=e.scales[c];return o==-1?
h.min:o==1?h.max:h.distr==3?h.dir==1?h.min:h.max:0}function Qt(e,t,n,l,o,s){return Mn(e,t,(i,c,h,m,y,g,d,w,x,P,D)=>{let N=i.
pxRound,S=m.dir*(m.ori==0?1:-1),F=m.ori==0?fl:pl,R,B;S==1?(R=n,B=l):(R=l,B=n);let A=N(g(c[R],m,P,w)),Y=N(d(h[R],y,D,x)),
G=N(g(c[B],m,P,w)),Q=N(d(s==1?y.max:y.min,y,D,x)),$=new Path2D(o);return F($,G,Q),F($,A,Q),F($,A,Y),$})}function yo(e,t,n,l,o,s){
let i=null;if(e.length>0){i=new Path2D;let c=t==0?bo:Ir,h=n;for(let g=0;g<e.length;g++){let d=e[g];if(d[1]>d[0]){let w=d[0]-
h;w>0&&c(i,h,l,w,l+s),h=d[1]}}let m=n+o-h,y=10;m>0&&c(i,h,l-y/2,m,l+s+y)}return i}function Qf(e,t,n){let l=e[e.length-1];
l&&l[0]==t?l[1]=n:e.push([t,n])}function Vr(e,t,n,l,o,s,i){let c=[],h=e.length;for(let m=o==1?n:l;m>=n&&m<=l;m+=o)if(t[m]===
null){let g=m,d=m;if(o==1)for(;++m<=l&&t[m]===null;)d=m;else for(;--m>=n&&t[m]===null;)d=m;let w=s(e[g]),x=d==g?w:s(e[d]),
P=g-o;w=i<=0&&P>=0&&P<h?s(e[P]):w;let N=d+o;x=i>=0&&N>=0&&N<h?s(e[N]):x,x>=w&&c.push([w,x])}return c}function Gi(e){return e==
0?ta:e==1?Oe:t=>kn(t,e)}function Ta(e){let t=e==0?vo:wo,n=e==0?(o,s,i,c,h,m)=>{o.arcTo(s,i,c,h,m)}:(o,s,i,c,h,m)=>{o.arcTo(
i,s,h,c,m)},l=e==0?(o,s,i,c,h)=>{o.rect(s,i,c,h)}:(o,s,i,c,h)=>{o.rect(i,s,h,c)};return(o,s,i,c,h,m=0,y=0)=>{m==0&&y==0?
l(o,s,i,c,h):(m=Ot(m,c/2,h/2),y=Ot(y,c/2,h/2),t(o,s+m,i),n(o,s+c,i,s+c,i+h,m),n(o,s+c,i+h,s,i+h,y),n(o,s,i+h,s,i,y),n(o,
s,i,s+c,i,m),o.closePath())}}var vo=(e,t,n)=>{e.moveTo(t,n)},wo=(e,t,n)=>{e.moveTo(n,t)},fl=(e,t,n)=>{e.lineTo(t,n)},pl=(e,t,n)=>{
e.lineTo(n,t)},bo=Ta(0),Ir=Ta(1),Ea=(e,t,n,l,o,s)=>{e.arc(t,n,l,o,s)},Ra=(e,t,n,l,o,s)=>{e.arc(n,t,l,o,s)},Ma=(e,t,n,l,o,s,i)=>{
e.bezierCurveTo(t,n,l,o,s,i)},Aa=(e,t,n,l,o,s,i)=>{e.bezierCurveTo(n,t,o,l,i,s)};function La(e){return(t,n,l,o,s)=>Mn(t,
n,(i,c,h,m,y,g,d,w,x,P,D)=>{let{pxRound:N,points:S}=i,F,R;m.ori==0?(F=vo,R=Ea):(F=wo,R=Ra);let B=me(S.width*ie,3),A=(S.size-
S.width)/2*ie,Y=me(A*2,3),G=new Path2D,Q=new Path2D,{left:$,top:E,width:Z,height:H}=t.bbox;bo(Q,$-Y,E-Y,Z+Y*2,H+Y*2);let j=z=>{
if(h[z]!=null){let ne=N(g(c[z],m,P,w)),W=N(d(h[z],y,D,x));F(G,ne+A,W),R(G,ne,W,A,0,uo*2)}};if(s)s.forEach(j);else for(let z=l;z<=
o;z++)j(z);return{stroke:B>0?G:null,fill:G,clip:Q,flags:ul|kr}})}function Pa(e){return(t,n,l,o,s,i)=>{l!=o&&(s!=l&&i!=l&&
e(t,n,l),s!=o&&i!=o&&e(t,n,o),e(t,n,i))}}var Zf=Pa(fl),Xf=Pa(pl);function Ca(e){let t=re(e?.alignGaps,0);return(n,l,o,s)=>Mn(
n,l,(i,c,h,m,y,g,d,w,x,P,D)=>{[o,s]=mo(h,o,s);let N=i.pxRound,S=H=>N(g(H,m,P,w)),F=H=>N(d(H,y,D,x)),R,B;m.ori==0?(R=fl,B=
Zf):(R=pl,B=Xf);let A=m.dir*(m.ori==0?1:-1),Y={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:ul},G=Y.stroke,
Q=!1;if(s-o>=P*4){let H=V=>n.posToVal(V,m.key,!0),j=null,z=null,ne,W,tt,be=S(c[A==1?o:s]),le=S(c[o]),fe=S(c[s]),X=H(A==1?
le+1:fe-1);for(let V=A==1?o:s;V>=o&&V<=s;V+=A){let Ce=c[V],Se=(A==1?Ce<X:Ce>X)?be:S(Ce),ae=h[V];Se==be?ae!=null?(W=ae,j==
null?(R(G,Se,F(W)),ne=j=z=W):W<j?j=W:W>z&&(z=W)):ae===null&&(Q=!0):(j!=null&&B(G,be,F(j),F(z),F(ne),F(W)),ae!=null?(W=ae,
R(G,Se,F(W)),j=z=ne=W):(j=z=null,ae===null&&(Q=!0)),be=Se,X=H(be+A))}j!=null&&j!=z&&tt!=be&&B(G,be,F(j),F(z),F(ne),F(W))}else
for(let H=A==1?o:s;H>=o&&H<=s;H+=A){let j=h[H];j===null?Q=!0:j!=null&&R(G,S(c[H]),F(j))}let[E,Z]=Hr(n,l);if(i.fill!=null||
E!=0){let H=Y.fill=new Path2D(G),j=i.fillTo(n,l,i.min,i.max,E),z=F(j),ne=S(c[o]),W=S(c[s]);A==-1&&([W,ne]=[ne,W]),R(H,W,
z),R(H,ne,z)}if(!i.spanGaps){let H=[];Q&&H.push(...Vr(c,h,o,s,A,S,t)),Y.gaps=H=i.gaps(n,l,o,s,H),Y.clip=yo(H,m.ori,w,x,P,
D)}return Z!=0&&(Y.band=Z==2?[Qt(n,l,o,s,G,-1),Qt(n,l,o,s,G,1)]:Qt(n,l,o,s,G,Z)),Y})}function ep(e){let t=re(e.align,1),
n=re(e.ascDesc,!1),l=re(e.alignGaps,0),o=re(e.extend,!1);return(s,i,c,h)=>Mn(s,i,(m,y,g,d,w,x,P,D,N,S,F)=>{[c,h]=mo(g,c,
h);let R=m.pxRound,{left:B,width:A}=s.bbox,Y=le=>R(x(le,d,S,D)),G=le=>R(P(le,w,F,N)),Q=d.ori==0?fl:pl,$={stroke:new Path2D,
fill:null,clip:null,band:null,gaps:null,flags:ul},E=$.stroke,Z=d.dir*(d.ori==0?1:-1),H=G(g[Z==1?c:h]),j=Y(y[Z==1?c:h]),z=j,
ne=j;o&&t==-1&&(ne=B,Q(E,ne,H)),Q(E,j,H);for(let le=Z==1?c:h;le>=c&&le<=h;le+=Z){let fe=g[le];if(fe==null)continue;let X=Y(
y[le]),V=G(fe);t==1?Q(E,X,H):Q(E,z,V),Q(E,X,V),H=V,z=X}let W=z;o&&t==1&&(W=B+A,Q(E,W,H));let[tt,be]=Hr(s,i);if(m.fill!=null||
tt!=0){let le=$.fill=new Path2D(E),fe=m.fillTo(s,i,m.min,m.max,tt),X=G(fe);Q(le,W,X),Q(le,ne,X)}if(!m.spanGaps){let le=[];
le.push(...Vr(y,g,c,h,Z,Y,l));let fe=m.width*ie/2,X=n||t==1?fe:-fe,V=n||t==-1?-fe:fe;le.forEach(Ce=>{Ce[0]+=X,Ce[1]+=V}),
$.gaps=le=m.gaps(s,i,c,h,le),$.clip=yo(le,d.ori,D,N,S,F)}return be!=0&&($.band=be==2?[Qt(s,i,c,h,E,-1),Qt(s,i,c,h,E,1)]:
Qt(s,i,c,h,E,be)),$})}function ji(e,t,n,l,o,s,i=de){if(e.length>1){let c=null;for(let h=0,m=1/0;h<e.length;h++)if(t[h]!==
void 0){if(c!=null){let y=Ne(e[h]-e[c]);y<m&&(m=y,i=Ne(n(e[h],l,o,s)-n(e[c],l,o,s)))}c=h}}return i}function tp(e){e=e||Pl;
let t=re(e.size,[.6,de,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let s=te(o),i=1-
t[0],c=re(t[1],de),h=re(t[2],1),m=re(e.disp,Pl),y=re(e.each,w=>{}),{fill:g,stroke:d}=m;return(w,x,P,D)=>Mn(w,x,(N,S,F,R,B,A,Y,G,Q,$,E)=>{
let Z=N.pxRound,H=n,j=l*ie,z=c*ie,ne=h*ie,W,tt;R.ori==0?[W,tt]=s(w,x):[tt,W]=s(w,x);let be=R.dir*(R.ori==0?1:-1),le=R.ori==
0?bo:Ir,fe=R.ori==0?y:(C,he,De,On,pn,Ft,dn)=>{y(C,he,De,pn,On,dn,Ft)},X=re(w.bands,Cr).find(C=>C.series[0]==x),V=X!=null?
X.dir:0,Ce=N.fillTo(w,x,N.min,N.max,V),Ke=Z(Y(Ce,B,E,Q)),Se,ae,Et,st=$,xe=Z(N.width*ie),Nt=!1,jt=null,gt=null,Xt=null,Pn=null;
g!=null&&(xe==0||d!=null)&&(Nt=!0,jt=g.values(w,x,P,D),gt=new Map,new Set(jt).forEach(C=>{C!=null&&gt.set(C,new Path2D)}),
xe>0&&(Xt=d.values(w,x,P,D),Pn=new Map,new Set(Xt).forEach(C=>{C!=null&&Pn.set(C,new Path2D)})));let{x0:Cn,size:dl}=m;if(Cn!=
null&&dl!=null){H=1,S=Cn.values(w,x,P,D),Cn.unit==2&&(S=S.map(De=>w.posToVal(G+De*$,R.key,!0)));let C=dl.values(w,x,P,D);
dl.unit==2?ae=C[0]*$:ae=A(C[0],R,$,G)-A(0,R,$,G),st=ji(S,F,A,R,$,G,st),Et=st-ae+j}else st=ji(S,F,A,R,$,G,st),Et=st*i+j,ae=
st-Et;Et<1&&(Et=0),xe>=ae/2&&(xe=0),Et<5&&(Z=ta);let Ol=Et>0,cn=st-Et-(Ol?xe:0);ae=Z(wr(cn,ne,z)),Se=(H==0?ae/2:H==be?0:
ae)-H*be*((H==0?j/2:0)+(Ol?xe/2:0));let Ye={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},Dn=Nt?null:new Path2D,
qt=null;if(X!=null)qt=w.data[X.series[1]];else{let{y0:C,y1:he}=m;C!=null&&he!=null&&(F=he.values(w,x,P,D),qt=C.values(w,
x,P,D))}let fn=W*ae,J=tt*ae;for(let C=be==1?P:D;C>=P&&C<=D;C+=be){let he=F[C];if(he==null)continue;if(qt!=null){let nt=qt[C]??
0;if(he-nt==0)continue;Ke=Y(nt,B,E,Q)}let De=R.distr!=2||m!=null?S[C]:C,On=A(De,R,$,G),pn=Y(re(he,Ce),B,E,Q),Ft=Z(On-Se),
dn=Z(et(pn,Ke)),it=Z(Ot(pn,Ke)),yt=dn-it;if(he!=null){let nt=he<0?J:fn,Rt=he<0?fn:J;Nt?(xe>0&&Xt[C]!=null&&le(Pn.get(Xt[C]),
Ft,it+ht(xe/2),ae,et(0,yt-xe),nt,Rt),jt[C]!=null&&le(gt.get(jt[C]),Ft,it+ht(xe/2),ae,et(0,yt-xe),nt,Rt)):le(Dn,Ft,it+ht(
xe/2),ae,et(0,yt-xe),nt,Rt),fe(w,x,C,Ft-xe/2,it,ae+xe,yt)}}return xe>0?Ye.stroke=Nt?Pn:Dn:Nt||(Ye._fill=N.width==0?N._fill:
N._stroke??N._fill,Ye.width=0),Ye.fill=Nt?gt:Dn,Ye})}function np(e,t){let n=re(t?.alignGaps,0);return(l,o,s,i)=>Mn(l,o,(c,h,m,y,g,d,w,x,P,D,N)=>{
[s,i]=mo(m,s,i);let S=c.pxRound,F=W=>S(d(W,y,D,x)),R=W=>S(w(W,g,N,P)),B,A,Y;y.ori==0?(B=vo,Y=fl,A=Ma):(B=wo,Y=pl,A=Aa);let G=y.
dir*(y.ori==0?1:-1),Q=F(h[G==1?s:i]),$=Q,E=[],Z=[];for(let W=G==1?s:i;W>=s&&W<=i;W+=G)if(m[W]!=null){let be=h[W],le=F(be);
E.push($=le),Z.push(R(m[W]))}let H={stroke:e(E,Z,B,Y,A,S),fill:null,clip:null,band:null,gaps:null,flags:ul},j=H.stroke,[
z,ne]=Hr(l,o);if(c.fill!=null||z!=0){let W=H.fill=new Path2D(j),tt=c.fillTo(l,o,c.min,c.max,z),be=R(tt);Y(W,$,be),Y(W,Q,
be)}if(!c.spanGaps){let W=[];W.push(...Vr(h,m,s,i,G,F,n)),H.gaps=W=c.gaps(l,o,s,i,W),H.clip=yo(W,y.ori,x,P,D,N)}return ne!=
0&&(H.band=ne==2?[Qt(l,o,s,i,j,-1),Qt(l,o,s,i,j,1)]:Qt(l,o,s,i,j,ne)),H})}function lp(e){return np(op,e)}function op(e,t,n,l,o,s){
let i=e.length;if(i<2)return null;let c=new Path2D;if(n(c,e[0],t[0]),i==2)l(c,e[1],t[1]);else{let h=Array(i),m=Array(i-1),
y=Array(i-1),g=Array(i-1);for(let d=0;d<i-1;d++)y[d]=t[d+1]-t[d],g[d]=e[d+1]-e[d],m[d]=y[d]/g[d];h[0]=m[0];for(let d=1;d<
i-1;d++)m[d]===0||m[d-1]===0||m[d-1]>0!=m[d]>0?h[d]=0:(h[d]=3*(g[d-1]+g[d])/((2*g[d]+g[d-1])/m[d-1]+(g[d]+2*g[d-1])/m[d]),
isFinite(h[d])||(h[d]=0));h[i-1]=m[i-2];for(let d=0;d<i-1;d++)o(c,e[d]+g[d]/3,t[d]+h[d]*g[d]/3,e[d+1]-g[d]/3,t[d+1]-h[d+
1]*g[d]/3,e[d+1],t[d+1])}return c}var xr=new Set;function qi(){for(let e of xr)e.syncRect(!0)}cl&&(En(Hc,rl,qi),En(Vc,rl,
qi,!0),En(co,rl,()=>{je.pxRatio=ie}));var rp=Ca(),sp=La();function Ki(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[
e[0]].concat(e.slice(1))).map((s,i)=>Tr(s,i,t,n))}function ip(e,t){return e.map((n,l)=>l==0?{}:Pe({},t,n))}function Tr(e,t,n,l){
return Pe({},t==0?n:l,e)}function Da(e,t,n){return t==null?il:[t,n]}var ap=Da;function up(e,t,n){return t==null?il:fo(t,
n,Lr,!0)}function Oa(e,t,n,l){return t==null?il:ho(t,n,e.scales[l].log,!1)}var cp=Oa;function Na(e,t,n,l){return t==null?
il:Ar(t,n,e.scales[l].log,!1)}var fp=Na;function pp(e,t,n,l,o){let s=et(Ei(e),Ei(t)),i=t-e,c=Dt(o/l*i,n);do{let h=n[c],m=l*
h/i;if(m>=o&&s+(h<5?un.get(h):0)<=17)return[h,m]}while(++c<n.length);return[0,0]}function Yi(e){let t,n;return e=e.replace(
/(\\d+)px/,(l,o)=>(t=Oe((n=+o)*ie))+"px"),[e,t,n]}function dp(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=me(t[2]*ie,
1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function je(e,t,n){let l={mode:re(e.mode,1)},o=l.mode;function s(r,a,f,p){
let _=a.valToPct(r);return p+f*(a.dir==-1?1-_:_)}function i(r,a,f,p){let _=a.valToPct(r);return p+f*(a.dir==-1?_:1-_)}function c(r,a,f,p){
return a.ori==0?s(r,a,f,p):i(r,a,f,p)}l.valToPosH=s,l.valToPosV=i;let h=!1;l.status=0;let m=l.root=xt(vc);if(e.id!=null&&
(m.id=e.id),mt(m,e.class),e.title){let r=xt(Sc,m);r.textContent=e.title}let y=Ct("canvas"),g=l.ctx=y.getContext("2d"),d=xt(
kc,m);En("click",d,r=>{r.target===x&&(ge!=Gn||ke!=jn)&&Be.click(l,r)},!0);let w=l.under=xt(xc,d);d.appendChild(y);let x=l.
over=xt(Tc,d);e=al(e);let P=+re(e.pxAlign,1),D=Gi(P);(e.plugins||[]).forEach(r=>{r.opts&&(e=r.opts(l,e)||e)});let N=e.ms||
.001,S=l.series=o==1?Ki(e.series||[],Vi,Ui,!1):ip(e.series||[null],zi),F=l.axes=Ki(e.axes||[],Hi,Wi,!0),R=l.scales={},B=l.
bands=e.bands||[];B.forEach(r=>{r.fill=te(r.fill||null),r.dir=re(r.dir,-1)});let A=o==2?S[1].facets[0].scale:S[0].scale,
Y={axes:_u,series:fu},G=(e.drawOrder||["axes","series"]).map(r=>Y[r]);function Q(r){let a=r.distr==3?f=>Jt(f>0?f:r.clamp(
l,f,r.min,r.max,r.key)):r.distr==4?f=>pr(f,r.asinh):r.distr==100?f=>r.fwd(f):f=>f;return f=>{let p=a(f),{_min:_,_max:v}=r,
b=v-_;return(p-_)/b}}function $(r){let a=R[r];if(a==null){let f=(e.scales||Pl)[r]||Pl;if(f.from!=null){$(f.from);let p=Pe(
{},R[f.from],f,{key:r});p.valToPct=Q(p),R[r]=p}else{a=R[r]=Pe({},r==A?ka:Yf,f),a.key=r;let p=a.time,_=a.range,v=an(_);if((r!=
A||o==2&&!p)&&(v&&(_[0]==null||_[1]==null)&&(_={min:_[0]==null?ki:{mode:1,hard:_[0],soft:_[0]},max:_[1]==null?ki:{mode:1,
hard:_[1],soft:_[1]}},v=!1),!v&&go(_))){let b=_;_=(k,T,M)=>T==null?il:fo(T,M,b)}a.range=te(_||(p?ap:r==A?a.distr==3?cp:a.
distr==4?fp:Da:a.distr==3?Oa:a.distr==4?Na:up)),a.auto=te(v?!1:a.auto),a.clamp=te(a.clamp||Kf),a._min=a._max=null,a.valToPct=
Q(a)}}}$("x"),$("y"),o==1&&S.forEach(r=>{$(r.scale)}),F.forEach(r=>{$(r.scale)});for(let r in e.scales)$(r);let E=R[A],Z=E.
distr,H,j;E.ori==0?(mt(m,wc),H=s,j=i):(mt(m,bc),H=i,j=s);let z={};for(let r in R){let a=R[r];(a.min!=null||a.max!=null)&&
(z[r]={min:a.min,max:a.max},a.min=a.max=null)}let ne=e.tzDate||(r=>new Date(Oe(r/N))),W=e.fmtDate||Dr,tt=N==1?bf(ne):xf(
ne),be=Oi(ne,Di(N==1?wf:kf,W)),le=Fi(ne,Ni(Ef,W)),fe=[],X=l.legend=Pe({},Af,e.legend),V=l.cursor=Pe({},Nf,{drag:{y:o==2}},
e.cursor),Ce=X.show,Ke=V.show,Se=X.markers;X.idxs=fe,Se.width=te(Se.width),Se.dash=te(Se.dash),Se.stroke=te(Se.stroke),Se.
fill=te(Se.fill);let ae,Et,st,xe=[],Nt=[],jt,gt=!1,Xt={};if(X.live){let r=S[1]?S[1].values:null;gt=r!=null,jt=gt?r(l,1,0):
{_:0};for(let a in jt)Xt[a]=Rr}if(Ce)if(ae=Ct("table",Pc,m),st=Ct("tbody",null,ae),X.mount(l,ae),gt){Et=Ct("thead",null,
ae,st);let r=Ct("tr",null,Et);Ct("th",null,r);for(var Pn in jt)Ct("th",ci,r).textContent=Pn}else mt(ae,Dc),X.live&&mt(ae,
Cc);let Cn={show:!0},dl={show:!1};function Ol(r,a){if(a==0&&(gt||!X.live||o==2))return il;let f=[],p=Ct("tr",Oc,st,st.childNodes[a]);
mt(p,r.class),r.show||mt(p,Tn);let _=Ct("th",null,p);if(Se.show){let k=xt(Nc,_);if(a>0){let T=Se.width(l,a);T&&(k.style.
border=T+"px "+Se.dash(l,a)+" "+Se.stroke(l,a)),k.style.background=Se.fill(l,a)}}let v=xt(ci,_);r.label instanceof HTMLElement?
v.appendChild(r.label):v.textContent=r.label,a>0&&(Se.show||(v.style.color=r.width>0?Se.stroke(l,a):Se.fill(l,a)),Ye("cl\\
ick",_,k=>{if(V._lock)return;hn(k);let T=S.indexOf(r);if((k.ctrlKey||k.metaKey)!=X.isolate){let M=S.some((L,O)=>O>0&&O!=
T&&L.show);S.forEach((L,O)=>{O>0&&Vt(O,M?O==T?Cn:dl:Cn,!0,Me.setSeries)})}else Vt(T,{show:!r.show},!0,Me.setSeries)},!1),
Fn&&Ye(mi,_,k=>{V._lock||(hn(k),Vt(S.indexOf(r),Kn,!0,Me.setSeries))},!1));for(var b in jt){let k=Ct("td",Fc,p);k.textContent=
"--",f.push(k)}return[p,f]}let cn=new Map;function Ye(r,a,f,p=!0){let _=cn.get(a)||{},v=V.bind[r](l,a,f,p);v&&(En(r,a,_[r]=
v),cn.set(a,_))}function Dn(r,a,f){let p=cn.get(a)||{};for(let _ in p)(r==null||_==r)&&(vr(_,a,p[_]),delete p[_]);r==null&&
cn.delete(a)}let qt=0,fn=0,J=0,C=0,he=0,De=0,On=he,pn=De,Ft=J,dn=C,it=0,yt=0,nt=0,Rt=0;l.bbox={};let ko=!1,Nl=!1,Nn=!1,mn=!1,
Fl=!1,vt=!1;function xo(r,a,f){(f||r!=l.width||a!=l.height)&&Br(r,a),$n(!1),Nn=!0,Nl=!0,zn()}function Br(r,a){l.width=qt=
J=r,l.height=fn=C=a,he=De=0,ou(),ru();let f=l.bbox;it=f.left=kn(he*ie,.5),yt=f.top=kn(De*ie,.5),nt=f.width=kn(J*ie,.5),Rt=
f.height=kn(C*ie,.5)}let tu=3;function nu(){let r=!1,a=0;for(;!r;){a++;let f=mu(a),p=hu(a);r=a==tu||f&&p,r||(Br(l.width,
l.height),Nl=!0)}}function lu({width:r,height:a}){xo(r,a)}l.setSize=lu;function ou(){let r=!1,a=!1,f=!1,p=!1;F.forEach((_,v)=>{
if(_.show&&_._show){let{side:b,_size:k}=_,T=b%2,M=_.label!=null?_.labelSize:0,L=k+M;L>0&&(T?(J-=L,b==3?(he+=L,p=!0):f=!0):
(C-=L,b==0?(De+=L,r=!0):a=!0))}}),_n[0]=r,_n[1]=f,_n[2]=a,_n[3]=p,J-=en[1]+en[3],he+=en[3],C-=en[2]+en[0],De+=en[0]}function ru(){
let r=he+J,a=De+C,f=he,p=De;function _(v,b){switch(v){case 1:return r+=b,r-b;case 2:return a+=b,a-b;case 3:return f-=b,f+
b;case 0:return p-=b,p+b}}F.forEach((v,b)=>{if(v.show&&v._show){let k=v.side;v._pos=_(k,v._size),v.label!=null&&(v._lpos=
_(k,v.labelSize))}})}if(V.dataIdx==null){let r=V.hover,a=r.skip=new Set(r.skip??[]);a.add(void 0);let f=r.prox=te(r.prox),
p=r.bias??=0;V.dataIdx=(_,v,b,k)=>{if(v==0)return b;let T=b,M=f(_,v,b,k)??de,L=M>=0&&M<de,O=E.ori==0?J:C,q=V.left,se=t[0],
oe=t[v];if(a.has(oe[b])){T=null;let ee=null,U=null,I;if(p==0||p==-1)for(I=b;ee==null&&I-- >0;)a.has(oe[I])||(ee=I);if(p==
0||p==1)for(I=b;U==null&&I++<oe.length;)a.has(oe[I])||(U=I);if(ee!=null||U!=null)if(L){let ve=ee==null?-1/0:H(se[ee],E,O,
0),Te=U==null?1/0:H(se[U],E,O,0),$e=q-ve,pe=Te-q;$e<=pe?$e<=M&&(T=ee):pe<=M&&(T=U)}else T=U==null?ee:ee==null?U:b-ee<=U-
b?ee:U}else L&&Ne(q-H(se[b],E,O,0))>M&&(T=null);return T}}let hn=r=>{V.event=r};V.idxs=fe,V._lock=!1;let qe=V.points;qe.
show=te(qe.show),qe.size=te(qe.size),qe.stroke=te(qe.stroke),qe.width=te(qe.width),qe.fill=te(qe.fill);let Ht=l.focus=Pe(
{},e.focus||{alpha:.3},V.focus),Fn=Ht.prox>=0,Hn=Fn&&qe.one,wt=[],Vn=[],In=[];function Gr(r,a){let f=qe.show(l,a);if(f instanceof
HTMLElement)return mt(f,Lc),mt(f,r.class),Gt(f,-10,-10,J,C),x.insertBefore(f,wt[a]),f}function jr(r,a){if(o==1||a>0){let f=o==
1&&R[r.scale].time,p=r.value;r.value=f?Ai(p)?Fi(ne,Ni(p,W)):p||le:p||Gf,r.label=r.label||(f?Hf:Ff)}if(Hn||a>0){r.width=r.
width==null?1:r.width,r.paths=r.paths||rp||Kc,r.fillTo=te(r.fillTo||Jf),r.pxAlign=+re(r.pxAlign,P),r.pxRound=Gi(r.pxAlign),
r.stroke=te(r.stroke||null),r.fill=te(r.fill||null),r._stroke=r._fill=r._paths=r._focus=null;let f=jf(et(1,r.width),1),p=r.
points=Pe({},{size:f,width:et(1,f*.2),stroke:r.stroke,space:f*2,paths:sp,_stroke:null,_fill:null},r.points);p.show=te(p.
show),p.filter=te(p.filter),p.fill=te(p.fill),p.stroke=te(p.stroke),p.paths=te(p.paths),p.pxAlign=r.pxAlign}if(Ce){let f=Ol(
r,a);xe.splice(a,0,f[0]),Nt.splice(a,0,f[1]),X.values.push(null)}if(Ke){fe.splice(a,0,null);let f=null;Hn?a==0&&(f=Gr(r,
a)):a>0&&(f=Gr(r,a)),wt.splice(a,0,f),Vn.splice(a,0,0),In.splice(a,0,0)}We("addSeries",a)}function su(r,a){a=a??S.length,
r=o==1?Tr(r,a,Vi,Ui):Tr(r,a,{},zi),S.splice(a,0,r),jr(S[a],a)}l.addSeries=su;function iu(r){if(S.splice(r,1),Ce){X.values.
splice(r,1),Nt.splice(r,1);let a=xe.splice(r,1)[0];Dn(null,a.firstChild),a.remove()}Ke&&(fe.splice(r,1),wt.splice(r,1)[0].
remove(),Vn.splice(r,1),In.splice(r,1)),We("delSeries",r)}l.delSeries=iu;let _n=[!1,!1,!1,!1];function au(r,a){if(r._show=
r.show,r.show){let f=r.side%2,p=R[r.scale];p==null&&(r.scale=f?S[1].scale:A,p=R[r.scale]);let _=p.time;r.size=te(r.size),
r.space=te(r.space),r.rotate=te(r.rotate),an(r.incrs)&&r.incrs.forEach(b=>{!un.has(b)&&un.set(b,oa(b))}),r.incrs=te(r.incrs||
(p.distr==2?gf:_?N==1?vf:Sf:xn)),r.splits=te(r.splits||(_&&p.distr==1?tt:p.distr==3?br:p.distr==4?Wf:If)),r.stroke=te(r.
stroke),r.grid.stroke=te(r.grid.stroke),r.ticks.stroke=te(r.ticks.stroke),r.border.stroke=te(r.border.stroke);let v=r.values;
r.values=an(v)&&!an(v[0])?te(v):_?an(v)?Oi(ne,Di(v,W)):Ai(v)?Tf(ne,v):v||be:v||Vf,r.filter=te(r.filter||(p.distr>=3&&p.log==
10?Uf:p.distr==3&&p.log==2?Bf:na)),r.font=Yi(r.font),r.labelFont=Yi(r.labelFont),r._size=r.size(l,null,a,0),r._space=r._rotate=
r._incrs=r._found=r._splits=r._values=null,r._size>0&&(_n[a]=!0,r._el=xt(Ec,d))}}function ml(r,a,f,p){let[_,v,b,k]=f,T=a%
2,M=0;return T==0&&(k||v)&&(M=a==0&&!_||a==2&&!b?Oe(Hi.size/3):0),T==1&&(_||b)&&(M=a==1&&!v||a==3&&!k?Oe(Wi.size/2):0),M}
let qr=l.padding=(e.padding||[ml,ml,ml,ml]).map(r=>te(re(r,ml))),en=l._padding=qr.map((r,a)=>r(l,a,_n,0)),Ue,Fe=null,He=null,
Hl=o==1?S[0].idxs:null,Mt=null,hl=!1;function Kr(r,a){if(t=r??[],l.data=l._data=t,o==2){Ue=0;for(let f=1;f<S.length;f++)
Ue+=t[f][0].length}else{t.length==0&&(l.data=l._data=t=[[]]),Mt=t[0],Ue=Mt.length;let f=t;if(Z==2){f=t.slice();let p=f[0]=
Array(Ue);for(let _=0;_<Ue;_++)p[_]=_}l._data=t=f}if($n(!0),We("setData"),Z==2&&(Nn=!0),a!==!1){let f=E;f.auto(l,hl)?To():
nn(A,f.min,f.max),mn=mn||V.left>=0,vt=!0,zn()}}l.setData=Kr;function To(){hl=!0;let r,a;o==1&&(Ue>0?(Fe=Hl[0]=0,He=Hl[1]=
Ue-1,r=t[0][Fe],a=t[0][He],Z==2?(r=Fe,a=He):r==a&&(Z==3?[r,a]=ho(r,r,E.log,!1):Z==4?[r,a]=Ar(r,r,E.log,!1):E.time?a=r+Oe(
86400/N):[r,a]=fo(r,a,Lr,!0))):(Fe=Hl[0]=r=null,He=Hl[1]=a=null)),nn(A,r,a)}let Vl,Wn,Eo,Ro,Mo,Ao,Lo,Po,Co,lt;function Yr(r,a,f,p,_,v){
r??=pi,f??=Cr,p??="butt",_??=pi,v??="round",r!=Vl&&(g.strokeStyle=Vl=r),_!=Wn&&(g.fillStyle=Wn=_),a!=Eo&&(g.lineWidth=Eo=
a),v!=Mo&&(g.lineJoin=Mo=v),p!=Ao&&(g.lineCap=Ao=p),f!=Ro&&g.setLineDash(Ro=f)}function Jr(r,a,f,p){a!=Wn&&(g.fillStyle=
Wn=a),r!=Lo&&(g.font=Lo=r),f!=Po&&(g.textAlign=Po=f),p!=Co&&(g.textBaseline=Co=p)}function Do(r,a,f,p,_=0){if(p.length>0&&
r.auto(l,hl)&&(a==null||a.min==null)){let v=re(Fe,0),b=re(He,p.length-1),k=f.min==null?zc(p,v,b,_,r.distr==3):[f.min,f.max];
r.min=Ot(r.min,f.min=k[0]),r.max=et(r.max,f.max=k[1])}}let Qr={min:null,max:null};function uu(){for(let p in R){let _=R[p];
z[p]==null&&(_.min==null||z[A]!=null&&_.auto(l,hl))&&(z[p]=Qr)}for(let p in R){let _=R[p];z[p]==null&&_.from!=null&&z[_.
from]!=null&&(z[p]=Qr)}z[A]!=null&&$n(!0);let r={};for(let p in z){let _=z[p];if(_!=null){let v=r[p]=al(R[p],Qc);if(_.min!=
null)Pe(v,_);else if(p!=A||o==2)if(Ue==0&&v.from==null){let b=v.range(l,null,null,p);v.min=b[0],v.max=b[1]}else v.min=de,
v.max=-de}}if(Ue>0){S.forEach((p,_)=>{if(o==1){let v=p.scale,b=z[v];if(b==null)return;let k=r[v];if(_==0){let T=k.range(
l,k.min,k.max,v);k.min=T[0],k.max=T[1],Fe=Dt(k.min,t[0]),He=Dt(k.max,t[0]),He-Fe>1&&(t[0][Fe]<k.min&&Fe++,t[0][He]>k.max&&
He--),p.min=Mt[Fe],p.max=Mt[He]}else p.show&&p.auto&&Do(k,b,p,t[_],p.sorted);p.idxs[0]=Fe,p.idxs[1]=He}else if(_>0&&p.show&&
p.auto){let[v,b]=p.facets,k=v.scale,T=b.scale,[M,L]=t[_],O=r[k],q=r[T];O!=null&&Do(O,z[k],v,M,v.sorted),q!=null&&Do(q,z[T],
b,L,b.sorted),p.min=b.min,p.max=b.max}});for(let p in r){let _=r[p],v=z[p];if(_.from==null&&(v==null||v.min==null)){let b=_.
range(l,_.min==de?null:_.min,_.max==-de?null:_.max,p);_.min=b[0],_.max=b[1]}}}for(let p in r){let _=r[p];if(_.from!=null){
let v=r[_.from];if(v.min==null)_.min=_.max=null;else{let b=_.range(l,v.min,v.max,p);_.min=b[0],_.max=b[1]}}}let a={},f=!1;
for(let p in r){let _=r[p],v=R[p];if(v.min!=_.min||v.max!=_.max){v.min=_.min,v.max=_.max;let b=v.distr;v._min=b==3?Jt(v.
min):b==4?pr(v.min,v.asinh):b==100?v.fwd(v.min):v.min,v._max=b==3?Jt(v.max):b==4?pr(v.max,v.asinh):b==100?v.fwd(v.max):v.
max,a[p]=f=!0}}if(f){S.forEach((p,_)=>{o==2?_>0&&a.y&&(p._paths=null):a[p.scale]&&(p._paths=null)});for(let p in a)Nn=!0,
We("setScale",p);Ke&&V.left>=0&&(mn=vt=!0)}for(let p in z)z[p]=null}function cu(r){let a=wr(Fe-1,0,Ue-1),f=wr(He+1,0,Ue-
1);for(;r[a]==null&&a>0;)a--;for(;r[f]==null&&f<Ue-1;)f++;return[a,f]}function fu(){if(Ue>0){let r=S.some(a=>a._focus)&&
lt!=Ht.alpha;r&&(g.globalAlpha=lt=Ht.alpha),S.forEach((a,f)=>{if(f>0&&a.show&&(Zr(f,!1),Zr(f,!0),a._paths==null)){let p=lt;
lt!=a.alpha&&(g.globalAlpha=lt=a.alpha);let _=o==2?[0,t[f][0].length-1]:cu(t[f]);a._paths=a.paths(l,f,_[0],_[1]),lt!=p&&
(g.globalAlpha=lt=p)}}),S.forEach((a,f)=>{if(f>0&&a.show){let p=lt;lt!=a.alpha&&(g.globalAlpha=lt=a.alpha),a._paths!=null&&
Xr(f,!1);{let _=a._paths!=null?a._paths.gaps:null,v=a.points.show(l,f,Fe,He,_),b=a.points.filter(l,f,v,_);(v||b)&&(a.points.
_paths=a.points.paths(l,f,Fe,He,b),Xr(f,!0))}lt!=p&&(g.globalAlpha=lt=p),We("drawSeries",f)}}),r&&(g.globalAlpha=lt=1)}}
function Zr(r,a){let f=a?S[r].points:S[r];f._stroke=f.stroke(l,r),f._fill=f.fill(l,r)}function Xr(r,a){let f=a?S[r].points:
S[r],{stroke:p,fill:_,clip:v,flags:b,_stroke:k=f._stroke,_fill:T=f._fill,_width:M=f.width}=f._paths;M=me(M*ie,3);let L=null,
O=M%2/2;a&&T==null&&(T=M>0?"#fff":k);let q=f.pxAlign==1&&O>0;if(q&&g.translate(O,O),!a){let se=it-M/2,oe=yt-M/2,ee=nt+M,
U=Rt+M;L=new Path2D,L.rect(se,oe,ee,U)}a?Oo(k,M,f.dash,f.cap,T,p,_,b,v):pu(r,k,M,f.dash,f.cap,T,p,_,b,L,v),q&&g.translate(
-O,-O)}function pu(r,a,f,p,_,v,b,k,T,M,L){let O=!1;T!=0&&B.forEach((q,se)=>{if(q.series[0]==r){let oe=S[q.series[1]],ee=t[q.
series[1]],U=(oe._paths||Pl).band;an(U)&&(U=q.dir==1?U[0]:U[1]);let I,ve=null;oe.show&&U&&Bc(ee,Fe,He)?(ve=q.fill(l,se)||
v,I=oe._paths.clip):U=null,Oo(a,f,p,_,ve,b,k,T,M,L,I,U),O=!0}}),O||Oo(a,f,p,_,v,b,k,T,M,L)}let es=ul|kr;function Oo(r,a,f,p,_,v,b,k,T,M,L,O){
Yr(r,a,f,p,_),(T||M||O)&&(g.save(),T&&g.clip(T),M&&g.clip(M)),O?(k&es)==es?(g.clip(O),L&&g.clip(L),Wl(_,b),Il(r,v,a)):k&
kr?(Wl(_,b),g.clip(O),Il(r,v,a)):k&ul&&(g.save(),g.clip(O),L&&g.clip(L),Wl(_,b),g.restore(),Il(r,v,a)):(Wl(_,b),Il(r,v,a)),
(T||M||O)&&g.restore()}function Il(r,a,f){f>0&&(a instanceof Map?a.forEach((p,_)=>{g.strokeStyle=Vl=_,g.stroke(p)}):a!=null&&
r&&g.stroke(a))}function Wl(r,a){a instanceof Map?a.forEach((f,p)=>{g.fillStyle=Wn=p,g.fill(f)}):a!=null&&r&&g.fill(a)}function du(r,a,f,p){
let _=F[r],v;if(p<=0)v=[0,0];else{let b=_._space=_.space(l,r,a,f,p),k=_._incrs=_.incrs(l,r,a,f,p,b);v=pp(a,f,k,p,b)}return _.
_found=v}function No(r,a,f,p,_,v,b,k,T,M){let L=b%2/2;P==1&&g.translate(L,L),Yr(k,b,T,M,k),g.beginPath();let O,q,se,oe,ee=_+
(p==0||p==3?-v:v);f==0?(q=_,oe=ee):(O=_,se=ee);for(let U=0;U<r.length;U++)a[U]!=null&&(f==0?O=se=r[U]:q=oe=r[U],g.moveTo(
O,q),g.lineTo(se,oe));g.stroke(),P==1&&g.translate(-L,-L)}function mu(r){let a=!0;return F.forEach((f,p)=>{if(!f.show)return;
let _=R[f.scale];if(_.min==null){f._show&&(a=!1,f._show=!1,$n(!1));return}else f._show||(a=!1,f._show=!0,$n(!1));let v=f.
side,b=v%2,{min:k,max:T}=_,[M,L]=du(p,k,T,b==0?J:C);if(L==0)return;let O=_.distr==2,q=f._splits=f.splits(l,p,k,T,M,L,O),
se=_.distr==2?q.map(I=>Mt[I]):q,oe=_.distr==2?Mt[q[1]]-Mt[q[0]]:M,ee=f._values=f.values(l,f.filter(l,se,p,L,oe),p,L,oe);
f._rotate=v==2?f.rotate(l,ee,p,L):0;let U=f._size;f._size=Tt(f.size(l,ee,p,r)),U!=null&&f._size!=U&&(a=!1)}),a}function hu(r){
let a=!0;return qr.forEach((f,p)=>{let _=f(l,p,_n,r);_!=en[p]&&(a=!1),en[p]=_}),a}function _u(){for(let r=0;r<F.length;r++){
let a=F[r];if(!a.show||!a._show)continue;let f=a.side,p=f%2,_,v,b=a.stroke(l,r),k=f==0||f==3?-1:1,[T,M]=a._found;if(a.label!=
null){let Qe=a.labelGap*k,ct=Oe((a._lpos+Qe)*ie);Jr(a.labelFont[0],b,"center",f==2?"top":fi),g.save(),p==1?(_=v=0,g.translate(
ct,Oe(yt+Rt/2)),g.rotate((f==3?-uo:uo)/2)):(_=Oe(it+nt/2),v=ct);let vn=ea(a.label)?a.label(l,r,T,M):a.label;g.fillText(vn,
_,v),g.restore()}if(M==0)continue;let L=R[a.scale],O=p==0?nt:Rt,q=p==0?it:yt,se=a._splits,oe=L.distr==2?se.map(Qe=>Mt[Qe]):
se,ee=L.distr==2?Mt[se[1]]-Mt[se[0]]:T,U=a.ticks,I=a.border,ve=U.show?U.size:0,Te=Oe(ve*ie),$e=Oe((a.alignTo==2?a._size-
ve-a.gap:a.gap)*ie),pe=a._rotate*-uo/180,Ee=D(a._pos*ie),at=(Te+$e)*k,Je=Ee+at;v=p==0?Je:0,_=p==1?Je:0;let bt=a.font[0],
At=a.align==1?ll:a.align==2?ur:pe>0?ll:pe<0?ur:p==0?"center":f==3?ur:ll,Wt=pe||p==1?"middle":f==2?"top":fi;Jr(bt,b,At,Wt);
let ut=a.font[1]*a.lineGap,St=se.map(Qe=>D(c(Qe,L,O,q))),Lt=a._values;for(let Qe=0;Qe<Lt.length;Qe++){let ct=Lt[Qe];if(ct!=
null){p==0?_=St[Qe]:v=St[Qe],ct=""+ct;let vn=ct.indexOf(\`
\`)==-1?[ct]:ct.split(/\\n/gm);for(let Ze=0;Ze<vn.length;Ze++){let vs=vn[Ze];pe?(g.save(),g.translate(_,v+Ze*ut),g.rotate(
pe),g.fillText(vs,0,0),g.restore()):g.fillText(vs,_,v+Ze*ut)}}}U.show&&No(St,U.filter(l,oe,r,M,ee),p,f,Ee,Te,me(U.width*
ie,3),U.stroke(l,r),U.dash,U.cap);let $t=a.grid;$t.show&&No(St,$t.filter(l,oe,r,M,ee),p,p==0?2:1,p==0?yt:it,p==0?Rt:nt,me(
$t.width*ie,3),$t.stroke(l,r),$t.dash,$t.cap),I.show&&No([Ee],[1],p==0?1:0,p==0?1:2,p==1?yt:it,p==1?Rt:nt,me(I.width*ie,
3),I.stroke(l,r),I.dash,I.cap)}We("drawAxes")}function $n(r){S.forEach((a,f)=>{f>0&&(a._paths=null,r&&(o==1?(a.min=null,
a.max=null):a.facets.forEach(p=>{p.min=null,p.max=null})))})}let $l=!1,Fo=!1,_l=[];function gu(){Fo=!1;for(let r=0;r<_l.
length;r++)We(..._l[r]);_l.length=0}function zn(){$l||(of(ts),$l=!0)}function yu(r,a=!1){$l=!0,Fo=a,r(l),ts(),a&&_l.length>
0&&queueMicrotask(gu)}l.batch=yu;function ts(){if(ko&&(uu(),ko=!1),Nn&&(nu(),Nn=!1),Nl){if(we(w,ll,he),we(w,"top",De),we(
w,Rl,J),we(w,Ml,C),we(x,ll,he),we(x,"top",De),we(x,Rl,J),we(x,Ml,C),we(d,Rl,qt),we(d,Ml,fn),y.width=Oe(qt*ie),y.height=Oe(
fn*ie),F.forEach(({_el:r,_show:a,_size:f,_pos:p,side:_})=>{if(r!=null)if(a){let v=_===3||_===0?f:0,b=_%2==1;we(r,b?"left":
"top",p-v),we(r,b?"width":"height",f),we(r,b?"top":"left",b?De:he),we(r,b?"height":"width",b?C:J),yr(r,Tn)}else mt(r,Tn)}),
Vl=Wn=Eo=Mo=Ao=Lo=Po=Co=Ro=null,lt=1,vl(!0),he!=On||De!=pn||J!=Ft||C!=dn){$n(!1);let r=J/Ft,a=C/dn;if(Ke&&!mn&&V.left>=0){
V.left*=r,V.top*=a,Un&&Gt(Un,Oe(V.left),0,J,C),Bn&&Gt(Bn,0,Oe(V.top),J,C);for(let f=0;f<wt.length;f++){let p=wt[f];p!=null&&
(Vn[f]*=r,In[f]*=a,Gt(p,Tt(Vn[f]),Tt(In[f]),J,C))}}if(ye.show&&!Fl&&ye.left>=0&&ye.width>0){ye.left*=r,ye.width*=r,ye.top*=
a,ye.height*=a;for(let f in zo)we(qn,f,ye[f])}On=he,pn=De,Ft=J,dn=C}We("setSize"),Nl=!1}qt>0&&fn>0&&(g.clearRect(0,0,y.width,
y.height),We("drawClear"),G.forEach(r=>r()),We("draw")),ye.show&&Fl&&(zl(ye),Fl=!1),Ke&&mn&&(yn(null,!0,!1),mn=!1),X.show&&
X.live&&vt&&(Wo(),vt=!1),h||(h=!0,l.status=1,We("ready")),hl=!1,$l=!1}l.redraw=(r,a)=>{Nn=a||!1,r!==!1?nn(A,E.min,E.max):
zn()};function Ho(r,a){let f=R[r];if(f.from==null){if(Ue==0){let p=f.range(l,a.min,a.max,r);a.min=p[0],a.max=p[1]}if(a.min>
a.max){let p=a.min;a.min=a.max,a.max=p}if(Ue>1&&a.min!=null&&a.max!=null&&a.max-a.min<1e-16)return;r==A&&f.distr==2&&Ue>
0&&(a.min=Dt(a.min,t[0]),a.max=Dt(a.max,t[0]),a.min==a.max&&a.max++),z[r]=a,ko=!0,zn()}}l.setScale=Ho;let Vo,Io,Un,Bn,ns,
ls,Gn,jn,os,rs,ge,ke,tn=!1,Be=V.drag,Ve=Be.x,Ie=Be.y;Ke&&(V.x&&(Vo=xt(Mc,x)),V.y&&(Io=xt(Ac,x)),E.ori==0?(Un=Vo,Bn=Io):(Un=
Io,Bn=Vo),ge=V.left,ke=V.top);let ye=l.select=Pe({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),qn=ye.show?xt(
Rc,ye.over?x:w):null;function zl(r,a){if(ye.show){for(let f in r)ye[f]=r[f],f in zo&&we(qn,f,r[f]);a!==!1&&We("setSelect")}}
l.setSelect=zl;function vu(r){if(S[r].show)Ce&&yr(xe[r],Tn);else if(Ce&&mt(xe[r],Tn),Ke){let f=Hn?wt[0]:wt[r];f!=null&&Gt(
f,-10,-10,J,C)}}function nn(r,a,f){Ho(r,{min:a,max:f})}function Vt(r,a,f,p){a.focus!=null&&xu(r),a.show!=null&&S.forEach(
(_,v)=>{v>0&&(r==v||r==null)&&(_.show=a.show,vu(v),o==2?(nn(_.facets[0].scale,null,null),nn(_.facets[1].scale,null,null)):
nn(_.scale,null,null),zn())}),f!==!1&&We("setSeries",r,a),p&&wl("setSeries",l,r,a)}l.setSeries=Vt;function wu(r,a){Pe(B[r],
a)}function bu(r,a){r.fill=te(r.fill||null),r.dir=re(r.dir,-1),a=a??B.length,B.splice(a,0,r)}function Su(r){r==null?B.length=
0:B.splice(r,1)}l.addBand=bu,l.setBand=wu,l.delBand=Su;function ku(r,a){S[r].alpha=a,Ke&&wt[r]!=null&&(wt[r].style.opacity=
a),Ce&&xe[r]&&(xe[r].style.opacity=a)}let Kt,ln,gn,Kn={focus:!0};function xu(r){if(r!=gn){let a=r==null,f=Ht.alpha!=1;S.
forEach((p,_)=>{if(o==1||_>0){let v=a||_==0||_==r;p._focus=a?null:v,f&&ku(_,v?1:Ht.alpha)}}),gn=r,f&&zn()}}Ce&&Fn&&Ye(hi,
ae,r=>{V._lock||(hn(r),gn!=null&&Vt(null,Kn,!0,Me.setSeries))});function It(r,a,f){let p=R[a];f&&(r=r/ie-(p.ori==1?De:he));
let _=J;p.ori==1&&(_=C,r=_-r),p.dir==-1&&(r=_-r);let v=p._min,b=p._max,k=r/_,T=v+(b-v)*k,M=p.distr;return M==3?sl(10,T):
M==4?jc(T,p.asinh):M==100?p.bwd(T):T}function Tu(r,a){let f=It(r,A,a);return Dt(f,t[0],Fe,He)}l.valToIdx=r=>Dt(r,t[0]),l.
posToIdx=Tu,l.posToVal=It,l.valToPos=(r,a,f)=>R[a].ori==0?s(r,R[a],f?nt:J,f?it:0):i(r,R[a],f?Rt:C,f?yt:0),l.setCursor=(r,a,f)=>{
ge=r.left,ke=r.top,yn(null,a,f)};function ss(r,a){we(qn,ll,ye.left=r),we(qn,Rl,ye.width=a)}function is(r,a){we(qn,"top",
ye.top=r),we(qn,Ml,ye.height=a)}let gl=E.ori==0?ss:is,yl=E.ori==1?ss:is;function Eu(){if(Ce&&X.live)for(let r=o==2?1:0;r<
S.length;r++){if(r==0&&gt)continue;let a=X.values[r],f=0;for(let p in a)Nt[r][f++].firstChild.nodeValue=a[p]}}function Wo(r,a){
if(r!=null&&(r.idxs?r.idxs.forEach((f,p)=>{fe[p]=f}):Jc(r.idx)||fe.fill(r.idx),X.idx=fe[0]),Ce&&X.live){for(let f=0;f<S.
length;f++)(f>0||o==1&&!gt)&&Ru(f,fe[f]);Eu()}vt=!1,a!==!1&&We("setLegend")}l.setLegend=Wo;function Ru(r,a){let f=S[r],p=r==
0&&Z==2?Mt:t[r],_;gt?_=f.values(l,r,a)??Xt:(_=f.value(l,a==null?null:p[a],r,a),_=_==null?Xt:{_}),X.values[r]=_}function yn(r,a,f){
os=ge,rs=ke,[ge,ke]=V.move(l,ge,ke),V.left=ge,V.top=ke,Ke&&(Un&&Gt(Un,Oe(ge),0,J,C),Bn&&Gt(Bn,0,Oe(ke),J,C));let p,_=Fe>
He;Kt=de,ln=null;let v=E.ori==0?J:C,b=E.ori==1?J:C;if(ge<0||Ue==0||_){p=V.idx=null;for(let k=0;k<S.length;k++){let T=wt[k];
T!=null&&Gt(T,-10,-10,J,C)}Fn&&Vt(null,Kn,!0,r==null&&Me.setSeries),X.live&&(fe.fill(p),vt=!0)}else{let k,T,M;o==1&&(k=E.
ori==0?ge:ke,T=It(k,A),p=V.idx=Dt(T,t[0],Fe,He),M=H(t[0][p],E,v,0));let L=-10,O=-10,q=0,se=0,oe=!0,ee="",U="";for(let I=o==
2?1:0;I<S.length;I++){let ve=S[I],Te=fe[I],$e=Te==null?null:o==1?t[I][Te]:t[I][1][Te],pe=V.dataIdx(l,I,p,T),Ee=pe==null?
null:o==1?t[I][pe]:t[I][1][pe];if(vt=vt||Ee!=$e||pe!=Te,fe[I]=pe,I>0&&ve.show){let at=pe==null?-10:pe==p?M:H(o==1?t[0][pe]:
t[I][0][pe],E,v,0),Je=Ee==null?-10:j(Ee,o==1?R[ve.scale]:R[ve.facets[1].scale],b,0);if(Fn&&Ee!=null){let bt=E.ori==1?ge:
ke,At=Ne(Ht.dist(l,I,pe,Je,bt));if(At<Kt){let Wt=Ht.bias;if(Wt!=0){let ut=It(bt,ve.scale),St=Ee>=0?1:-1,Lt=ut>=0?1:-1;Lt==
St&&(Lt==1?Wt==1?Ee>=ut:Ee<=ut:Wt==1?Ee<=ut:Ee>=ut)&&(Kt=At,ln=I)}else Kt=At,ln=I}}if(vt||Hn){let bt,At;E.ori==0?(bt=at,
At=Je):(bt=Je,At=at);let Wt,ut,St,Lt,$t,Qe,ct=!0,vn=qe.bbox;if(vn!=null){ct=!1;let Ze=vn(l,I);St=Ze.left,Lt=Ze.top,Wt=Ze.
width,ut=Ze.height}else St=bt,Lt=At,Wt=ut=qe.size(l,I);if(Qe=qe.fill(l,I),$t=qe.stroke(l,I),Hn)I==ln&&Kt<=Ht.prox&&(L=St,
O=Lt,q=Wt,se=ut,oe=ct,ee=Qe,U=$t);else{let Ze=wt[I];Ze!=null&&(Vn[I]=St,In[I]=Lt,Si(Ze,Wt,ut,ct),wi(Ze,Qe,$t),Gt(Ze,Tt(St),
Tt(Lt),J,C))}}}}if(Hn){let I=Ht.prox,ve=gn==null?Kt<=I:Kt>I||ln!=gn;if(vt||ve){let Te=wt[0];Te!=null&&(Vn[0]=L,In[0]=O,Si(
Te,q,se,oe),wi(Te,ee,U),Gt(Te,Tt(L),Tt(O),J,C))}}}if(ye.show&&tn)if(r!=null){let[k,T]=Me.scales,[M,L]=Me.match,[O,q]=r.cursor.
sync.scales,se=r.cursor.drag;if(Ve=se._x,Ie=se._y,Ve||Ie){let{left:oe,top:ee,width:U,height:I}=r.select,ve=r.scales[O].ori,
Te=r.posToVal,$e,pe,Ee,at,Je,bt=k!=null&&M(k,O),At=T!=null&&L(T,q);bt&&Ve?(ve==0?($e=oe,pe=U):($e=ee,pe=I),Ee=R[k],at=H(
Te($e,O),Ee,v,0),Je=H(Te($e+pe,O),Ee,v,0),gl(Ot(at,Je),Ne(Je-at))):gl(0,v),At&&Ie?(ve==1?($e=oe,pe=U):($e=ee,pe=I),Ee=R[T],
at=j(Te($e,q),Ee,b,0),Je=j(Te($e+pe,q),Ee,b,0),yl(Ot(at,Je),Ne(Je-at))):yl(0,b)}else Uo()}else{let k=Ne(os-ns),T=Ne(rs-ls);
if(E.ori==1){let q=k;k=T,T=q}Ve=Be.x&&k>=Be.dist,Ie=Be.y&&T>=Be.dist;let M=Be.uni;M!=null?Ve&&Ie&&(Ve=k>=M,Ie=T>=M,!Ve&&
!Ie&&(T>k?Ie=!0:Ve=!0)):Be.x&&Be.y&&(Ve||Ie)&&(Ve=Ie=!0);let L,O;Ve&&(E.ori==0?(L=Gn,O=ge):(L=jn,O=ke),gl(Ot(L,O),Ne(O-L)),
Ie||yl(0,b)),Ie&&(E.ori==1?(L=Gn,O=ge):(L=jn,O=ke),yl(Ot(L,O),Ne(O-L)),Ve||gl(0,v)),!Ve&&!Ie&&(gl(0,0),yl(0,0))}if(Be._x=
Ve,Be._y=Ie,r==null){if(f){if(ys!=null){let[k,T]=Me.scales;Me.values[0]=k!=null?It(E.ori==0?ge:ke,k):null,Me.values[1]=T!=
null?It(E.ori==1?ge:ke,T):null}wl(cr,l,ge,ke,J,C,p)}if(Fn){let k=f&&Me.setSeries,T=Ht.prox;gn==null?Kt<=T&&Vt(ln,Kn,!0,k):
Kt>T?Vt(null,Kn,!0,k):ln!=gn&&Vt(ln,Kn,!0,k)}}vt&&(X.idx=p,Wo()),a!==!1&&We("setCursor")}let on=null;Object.defineProperty(
l,"rect",{get(){return on==null&&vl(!1),on}});function vl(r=!1){r?on=null:(on=x.getBoundingClientRect(),We("syncRect",on))}
function as(r,a,f,p,_,v,b){V._lock||tn&&r!=null&&r.movementX==0&&r.movementY==0||($o(r,a,f,p,_,v,b,!1,r!=null),r!=null?yn(
null,!0,!0):yn(a,!0,!1))}function $o(r,a,f,p,_,v,b,k,T){if(on==null&&vl(!1),hn(r),r!=null)f=r.clientX-on.left,p=r.clientY-
on.top;else{if(f<0||p<0){ge=-10,ke=-10;return}let[M,L]=Me.scales,O=a.cursor.sync,[q,se]=O.values,[oe,ee]=O.scales,[U,I]=Me.
match,ve=a.axes[0].side%2==1,Te=E.ori==0?J:C,$e=E.ori==1?J:C,pe=ve?v:_,Ee=ve?_:v,at=ve?p:f,Je=ve?f:p;if(oe!=null?f=U(M,oe)?
c(q,R[M],Te,0):-10:f=Te*(at/pe),ee!=null?p=I(L,ee)?c(se,R[L],$e,0):-10:p=$e*(Je/Ee),E.ori==1){let bt=f;f=p,p=bt}}T&&(a==
null||a.cursor.event.type==cr)&&((f<=1||f>=J-1)&&(f=kn(f,J)),(p<=1||p>=C-1)&&(p=kn(p,C))),k?(ns=f,ls=p,[Gn,jn]=V.move(l,
f,p)):(ge=f,ke=p)}let zo={width:0,height:0,left:0,top:0};function Uo(){zl(zo,!1)}let us,cs,fs,ps;function ds(r,a,f,p,_,v,b){
tn=!0,Ve=Ie=Be._x=Be._y=!1,$o(r,a,f,p,_,v,b,!0,!1),r!=null&&(Ye(fr,_r,ms,!1),wl(di,l,Gn,jn,J,C,null));let{left:k,top:T,width:M,
height:L}=ye;us=k,cs=T,fs=M,ps=L}function ms(r,a,f,p,_,v,b){tn=Be._x=Be._y=!1,$o(r,a,f,p,_,v,b,!1,!0);let{left:k,top:T,width:M,
height:L}=ye,O=M>0||L>0,q=us!=k||cs!=T||fs!=M||ps!=L;if(O&&q&&zl(ye),Be.setScale&&O&&q){let se=k,oe=M,ee=T,U=L;if(E.ori==
1&&(se=T,oe=L,ee=k,U=M),Ve&&nn(A,It(se,A),It(se+oe,A)),Ie)for(let I in R){let ve=R[I];I!=A&&ve.from==null&&ve.min!=de&&nn(
I,It(ee+U,I),It(ee,I))}Uo()}else V.lock&&(V._lock=!V._lock,yn(a,!0,r!=null));r!=null&&(Dn(fr,_r),wl(fr,l,ge,ke,J,C,null))}
function Mu(r,a,f,p,_,v,b){if(V._lock)return;hn(r);let k=tn;if(tn){let T=!0,M=!0,L=10,O,q;E.ori==0?(O=Ve,q=Ie):(O=Ie,q=Ve),
O&&q&&(T=ge<=L||ge>=J-L,M=ke<=L||ke>=C-L),O&&T&&(ge=ge<Gn?0:J),q&&M&&(ke=ke<jn?0:C),yn(null,!0,!0),tn=!1}ge=-10,ke=-10,fe.
fill(null),yn(null,!0,!0),k&&(tn=k)}function hs(r,a,f,p,_,v,b){V._lock||(hn(r),To(),Uo(),r!=null&&wl(_i,l,ge,ke,J,C,null))}
function _s(){F.forEach(dp),xo(l.width,l.height,!0)}En(co,rl,_s);let Yn={};Yn.mousedown=ds,Yn.mousemove=as,Yn.mouseup=ms,
Yn.dblclick=hs,Yn.setSeries=(r,a,f,p)=>{let _=Me.match[2];f=_(l,a,f),f!=-1&&Vt(f,p,!0,!1)},Ke&&(Ye(di,x,ds),Ye(cr,x,as),
Ye(mi,x,r=>{hn(r),vl(!1)}),Ye(hi,x,Mu),Ye(_i,x,hs),xr.add(l),l.syncRect=vl);let Ul=l.hooks=e.hooks||{};function We(r,a,f){
Fo?_l.push([r,a,f]):r in Ul&&Ul[r].forEach(p=>{p.call(null,l,a,f)})}(e.plugins||[]).forEach(r=>{for(let a in r.hooks)Ul[a]=
(Ul[a]||[]).concat(r.hooks[a])});let gs=(r,a,f)=>f,Me=Pe({key:null,setSeries:!1,filters:{pub:Ri,sub:Ri},scales:[A,S[1]?S[1].
scale:null],match:[Mi,Mi,gs],values:[null,null]},V.sync);Me.match.length==2&&Me.match.push(gs),V.sync=Me;let ys=Me.key,Bo=xa(
ys);function wl(r,a,f,p,_,v,b){Me.filters.pub(r,a,f,p,_,v,b)&&Bo.pub(r,a,f,p,_,v,b)}Bo.sub(l);function Au(r,a,f,p,_,v,b){
Me.filters.sub(r,a,f,p,_,v,b)&&Yn[r](null,a,f,p,_,v,b)}l.pub=Au;function Lu(){Bo.unsub(l),xr.delete(l),cn.clear(),vr(co,
rl,_s),m.remove(),ae?.remove(),We("destroy")}l.destroy=Lu;function Go(){We("init",e,t),Kr(t||e.data,!1),z[A]?Ho(A,z[A]):
To(),Fl=ye.show&&(ye.width>0||ye.height>0),mn=vt=!0,xo(e.width,e.height)}return S.forEach(jr),F.forEach(au),n?n instanceof
HTMLElement?(n.appendChild(m),Go()):n(l,Go):Go(),l}je.assign=Pe;je.fmtNum=Pr;je.rangeNum=fo;je.rangeLog=ho;je.rangeAsinh=
Ar;je.orient=Mn;je.pxRatio=ie;je.join=lf;je.fmtDate=Dr,je.tzDate=hf;je.sync=xa;{je.addGap=Qf,je.clipGaps=yo;let e=je.paths=
{points:La};e.linear=Ca,e.stepped=ep,e.bars=tp,e.spline=lp}var Ha=130,mp=62,hp=1,_p="12px system-ui, sans-serif",Wr=e=>getComputedStyle(document.documentElement).getPropertyValue(
e),gp=Array.from({length:50},(e,t)=>2**t),Fa=e=>({font:_p,stroke:()=>Wr("--faint"),grid:{stroke:()=>Wr("--grid"),width:1},
ticks:{show:!1},values:(t,n)=>n.map(l=>e(l,n[1]-n[0]))}),yp=(e,t,n,l)=>({width:n,height:Ha,legend:{show:!1},cursor:{sync:{
key:"time"},drag:{x:!1,y:!1},y:!1},scales:{y:{range:(o,s,i)=>[0,Math.max(i??0,hp)*1.1]}},axes:[{...Fa((o,s)=>(s<60?Ut:Ks)(
o*1e3)),space:80,size:26},{...Fa(t),space:35,size:mp,...t===Qn?{incrs:gp}:{}}],series:[{},...e.map(({color:o,label:s})=>({
label:s,stroke:()=>Wr(o),width:1.5,points:{show:!1}}))],hooks:{setCursor:[({cursor:o})=>l(o.idx??null)]}}),vp=(e,t)=>{let n=new ResizeObserver(
()=>e.setSize({width:t.clientWidth,height:Ha}));n.observe(t);let l=matchMedia("(prefers-color-scheme: dark)"),o=()=>e.redraw();
return l.addEventListener("change",o),()=>{n.disconnect(),l.removeEventListener("change",o),e.destroy()}},wp=e=>e.findLast(
t=>t!==null)??null,An=({everyMs:e,format:t,fromMs:n,lines:l,title:o})=>{let s=zt(null),i=zt(),[c,h]=ot(null),m=Gs(),y=Sl(
()=>[l[0].values.map((d,w)=>(n+w*e)/1e3),...l.map(({values:d})=>[...d])],[n,e,...l.map(({values:g})=>g)]);return ft(()=>{
let g=yp(l,t,s.current.clientWidth,h);return i.current=new je(g,y,s.current),vp(i.current,s.current)},[]),ft(()=>i.current?.
setData(y),[y]),u("figure",{class:"chart","aria-labelledby":m,children:[u("figcaption",{id:m,children:[u("strong",{children:o}),
l.map(({color:g,label:d,values:w})=>u("span",{class:\`legend \${g.slice(2)}\`,children:[d," ",u("b",{children:t(c===null?wp(
w):w[c])})]},d)),c===null?null:u("time",{children:Ut(n+c*e)})]}),u("div",{ref:s,"aria-hidden":"true"})]})},Dl={width:100,
height:20},Va=({values:e})=>{let t=e.slice(ro([e])),n=Math.max(.001,...t.map(o=>o??0)),l=t.flatMap((o,s)=>o===null?[]:[\`\${(s/
Math.max(1,t.length-1)*Dl.width).toFixed(1)},\${(Dl.height-1-o/n*(Dl.height-2)).toFixed(1)}\`]);return u("svg",{class:"spa\\
rk",viewBox:\`0 0 \${Dl.width} \${Dl.height}\`,preserveAspectRatio:"none","aria-hidden":"true",children:u("polyline",{points:l.
join(" ")})})};var bp=({overview:{everyMs:e,fromMs:t},series:n})=>{let l=ro(Object.values(n));return{times:{everyMs:e,fromMs:t+l*e},series:el(
n,o=>o.slice(l))}},So=e=>{let{series:t,times:n}=Sl(()=>bp(e),[e.series]);return u("div",{class:"charts",children:[u(An,{
...n,title:"Calls per second",format:pt,lines:[{label:"all",values:t.calls,color:"--line-1"},{label:"failed",values:t.errors,
color:"--line-2"}]}),u(An,{...n,title:"Latency",format:Ge,lines:[{label:"p50",values:t.p50,color:"--line-1"},{label:"p99",
values:t.p99,color:"--line-2"}]}),u(An,{...n,title:"Event loop",format:Ge,lines:[{label:"blocked for",values:t.lag,color:"\\
--line-1"}]}),u(An,{...n,title:"Processes",format:pt,lines:[{label:"running",values:t.processes,color:"--line-1"}]}),u(An,
{...n,title:"Moves per second",format:pt,lines:[{label:"processes",values:t.moves,color:"--line-1"}]}),u(An,{...n,title:"\\
Memory",format:Qn,lines:[{label:"used",values:t.memory,color:"--line-1"}]})]})};var Ln=({act:e,disabled:t=!1,isDangerous:n=!1,label:l,question:o})=>{let s=zt(null),[i,c]=ot(),[h,m]=ot(!1),y=async()=>{
m(!0);try{await e()}catch(d){c(lo(d))}m(!1)};return u(K,{children:[u("button",{type:"button",disabled:t||h,onClick:()=>{
c(void 0),s.current.showModal()},children:h?\`\${l}…\`:l}),u("dialog",{ref:s,children:u("form",{method:"dialog",children:[
u("p",{children:o}),u("button",{type:"submit",children:"Cancel"})," ",u("button",{type:"submit",class:n?"danger":"primar\\
y",onClick:y,children:l})]})}),i===void 0?null:u("p",{class:"error",role:"alert",children:i})]})};var Sp=3e3,kp=async e=>{let t=(await(await bn("drain",{body:{node:e}})).text()).trim().split(\`
\`),{error:n,left:l,stays:o}=JSON.parse(t.at(-1));if(n!==void 0)throw new Error(n);if(l===0)return;let s=o.map(({detail:i,
name:c})=>\`\${c}: \${i}\`).join("; ");throw new Error(\`\${Le(l,"process","processes")} could not be moved. \${s}\`)},xp=({busiest:e,
times:t})=>{let n=t?.processes??[];return n.length+e.length===0?u("p",{class:"empty",children:"No process of this node h\\
as had calls lately"}):u("ul",{class:"list",children:[e.map(({name:l,sworm:o,waiting:s})=>u("li",{children:[u(Pt,{name:l,
sworm:o})," ",u("span",{children:[Le(s,"message")," waiting"]})]},\`\${o}/\${l}\`)),n.map(({calls:l,mostly:o,ms:s,name:i="",
sworm:c})=>u("li",{children:[u(Pt,{name:i,sworm:c})," ",u("span",{children:[Ge(s)," per call, mostly ",Tl[o],"; ",Le(l,"\\
call")]})]},\`\${c}/\${i}/slow\`))]})},Ia=({id:e,minutes:t,overview:n})=>{let l=ze("nodes",{},Sp),o=tl(n).find(({node:m})=>m.
node===e);if(o===void 0)return u("p",{class:"empty",children:["The cluster has no node “",e,"”"]});let{level:s,node:i,
status:c}=o,h=i.status!=="alive";return u(K,{children:[u("section",{"aria-labelledby":"node",children:[u("header",{children:[
u("h2",{id:"node",children:e}),u(Bt,{level:s,children:c}),u("span",{children:Le(i.names,"process","processes")}),u(nl,{minutes:t})]}),
i.isSilent&&!h?u("p",{class:"hint",children:"It does not respond, or runs an earlier release that does not record these \\
values"}):null,u(So,{overview:n,series:i.series})]}),u("section",{"aria-labelledby":"slow-messages",children:[u("h2",{id:"\\
slow-messages",children:"Messages on this node"}),u(ar,{minutes:t,node:e})]}),u("section",{"aria-labelledby":"slow-proce\\
sses",children:[u("h2",{id:"slow-processes",children:"Busiest processes"}),u(Xe,{live:l,children:m=>{let y=m.find(({node:g})=>g===
e);return y===void 0||"error"in y?u("p",{class:"empty",children:y?.error??"The node sends no data"}):u(xp,{...y})}})]}),
u("section",{"aria-labelledby":"maintenance",children:[u("h2",{id:"maintenance",children:"Maintenance"}),u("div",{class:"\\
actions",children:[u(Ln,{label:i.cordoned?"Uncordon":"Cordon",question:i.cordoned?\`Give \${e} processes again?\`:\`Give \${e}\\
 no new processes? Those that it has stay.\`,act:async()=>{await bn(i.cordoned?"uncordon":"cordon",{body:{node:e}})},disabled:h}),
u(Ln,{label:"Drain",question:\`Move all processes away from \${e}? It gets no new ones, and can be stopped afterwards.\`,act:()=>kp(
e),disabled:h})]})]})]})};var Tp=[{id:"node",label:"Node",isText:!0,value:({node:e})=>e.node,show:({node:e})=>u(dt,{...e})},{id:"status",label:"St\\
atus",isText:!0,value:({status:e})=>e,show:({level:e,status:t})=>u(Bt,{level:e,children:t})},{id:"calls",label:"Calls/s",
value:({recent:e})=>e.calls,show:({node:e,recent:t})=>u(K,{children:[u(Va,{values:e.series.calls})," ",pt(t.calls)]})},{
id:"errors",label:"Failed/s",isMinor:!0,value:({recent:e})=>e.errors,show:({recent:e})=>pt(e.errors)},{id:"p50",label:"p\\
50",isMinor:!0,value:({recent:e})=>e.p50,show:({recent:e})=>Ge(e.p50)},{id:"p99",label:"p99",value:({recent:e})=>e.p99,show:({
recent:e})=>Ge(e.p99)},{id:"processes",label:"Processes",isMinor:!0,value:({node:e})=>e.names,show:({node:e})=>pt(e.names)},
{id:"memory",label:"Memory",isMinor:!0,value:({recent:e})=>e.memory,show:({recent:e})=>Qn(e.memory)}],Wa=({minutes:e,overview:t})=>u(
K,{children:[u("section",{"aria-labelledby":"cluster",children:[u("header",{children:[u("h2",{id:"cluster",children:"Clu\\
ster"}),u(nl,{minutes:e})]}),u(So,{overview:t,series:t.cluster})]}),u("section",{"aria-labelledby":"nodes",children:[u("\\
header",{children:[u("h2",{id:"nodes",children:"Nodes"}),u("p",{class:"hint",children:"Typical values of the last minute"})]}),
u(Sn,{caption:"Nodes, with typical values of the last minute",columns:Tp,rows:tl(t),keyOf:({node:n})=>n.node,empty:"No n\\
odes"})]})]});var Ep=({ageMs:e,message:t,name:n,sworm:l,why:o})=>u("li",{children:[u("strong",{children:t})," to ",u(Pt,{sworm:l,name:n}),
" ",u("span",{class:"hint",children:["in ",l,", for ",Ge(e)]}),u("div",{children:o})]}),$a=({count:e})=>e===0?null:u("li",
{class:"hint",children:["and ",e," more"]}),za=({firstSenders:e,oldest:t,pending:n,senders:l})=>u("div",{class:"columns \\
sends",children:[n===0?null:u("div",{children:[u("h3",{children:Le(n,"pending send")}),u("ol",{class:"list",children:[t.
map((o,s)=>u(Ep,{...o},s)),u($a,{count:n-t.length})]})]}),l===0?null:u("div",{children:[u("h3",{children:[Le(l,"sender"),
" on record"]}),u("ol",{class:"list",children:[e.map(({name:o,sworm:s},i)=>u("li",{children:[u(Pt,{sworm:s,name:o})," ",
u("span",{class:"hint",children:["in ",s]})]},i)),u($a,{count:l-e.length})]})]})]});var Rp=2e3,Mp={down:"critical",waiting:"warning",moving:"warning"},Zt=({children:e,label:t})=>u("div",{children:[u("dt",
{children:t}),u("dd",{children:e})]}),Ap=(e,t=[])=>{let n=new Map;for(let{message:o}of t)n.set(o,(n.get(o)??0)+1);let l=[
...n].map(([o,s])=>s===1?o:\`\${s} × \${o}\`);return t.length<e&&l.push("…"),e===0?"empty":\`\${Le(e,"message")}: \${l.join(
", ")}\`},Lp=({found:e})=>{let{aliases:t=[],aliveSince:n,groups:l=[],holder:o,keptBy:s,mailbox:i,metadata:c,timers:h=[],type:m,
waiting:y}=e;return u("dl",{class:"facts",children:[m===void 0?null:u(Zt,{label:"Type",children:m}),y===void 0?null:u(Zt,
{label:"Mailbox",children:Ap(y,i)}),n===void 0?null:u(Zt,{label:"State kept since",children:u(sn,{ms:n})}),s.length===0?
null:u(Zt,{label:"Copies of its state",children:s.join(", ")}),t.length===0?null:u(Zt,{label:"Other names",children:t.join(
", ")}),l.length===0?null:u(Zt,{label:"Groups",children:l.join(", ")}),h.length===0?null:u(Zt,{label:"Timers",children:h.
map(({atMs:g,everyMs:d,id:w,message:x})=>u("div",{children:[x," ",d===void 0?u(K,{children:["at ",u(sn,{ms:g})]}):\`every\\
 \${Ge(d)}\`]},w))}),c==null?null:u(Zt,{label:"Metadata",children:u("pre",{children:JSON.stringify(c,null,2)})}),o===void 0?
null:u(Zt,{label:"Epoch",children:o.epoch})]})},Pp=({name:e,sworm:t,view:n})=>u(Xe,{live:Xs({sworm:t,name:e,view:n}),children:l=>u(
"pre",{children:JSON.stringify(l,null,2)})}),Cp=({candidates:e,holder:t,name:n,onDone:l,sworm:o})=>{let s=e.map(({node:y})=>y).
filter(y=>y!==t?.node).sort(Xn),[i,c]=ot(""),h=s.includes(i)?i:s[0],m=(y,g={})=>async()=>{await bn(y,{body:{sworm:o,name:n,
...g}}),l()};return u("div",{class:"actions",children:[h===void 0?null:u(K,{children:[u("label",{children:["Move to"," ",
u("select",{value:h,onChange:({currentTarget:{value:y}})=>c(y),children:s.map(y=>u("option",{value:y,children:y},y))})]}),
u(Ln,{label:"Move",question:\`Move \${n} to \${h}?\`,act:m("move",{node:h})})]}),u(Ln,{label:"Restart",question:\`Restart \${n}\\
? It continues as after a crash.\`,act:m("restart")}),u(Ln,{label:"End",question:\`End \${n} for good? Its state is deleted\\
, and its name becomes free.\`,act:m("end"),isDangerous:!0})]})},Ua=({name:e,sworm:t})=>{let[n,l]=ot(0),o=ze("why",{sworm:t,
name:e},Rp,n);return u("section",{"aria-labelledby":"process",children:[u("header",{children:[u("h2",{id:"process",children:e}),
u("span",{class:"hint",children:["in ",t]})]}),u(Xe,{live:o,children:s=>u(K,{children:[u("p",{class:"place",children:[u(
Bt,{level:Mp[s.status]??"ok",children:s.status})," ",s.holder===void 0?null:u(K,{children:["on ",u(dt,{node:s.holder.node})]}),
s.status!=="moving"||s.pendingMove===void 0?null:u(K,{children:[", moves to ",u(dt,{node:s.pendingMove})]})]}),u("p",{children:[
u("strong",{children:"Why there?"})," ",s.why]}),s.holder===void 0?null:u(Cp,{...s,name:e,sworm:t,onDone:()=>l(i=>i+1)}),
s.sends===void 0?null:u(za,{...s.sends}),u("div",{class:"columns",children:[u("div",{hidden:s.history.length===0,children:[
u("h3",{children:"What happened to it"}),u("ol",{class:"list timeline",children:s.history.toReversed().map(({atMs:i,what:c})=>u(
"li",{children:[u(sn,{ms:i})," ",u("span",{children:c})]},\`\${i} \${c}\`))})]}),u("div",{children:[u("h3",{children:"Detail\\
s"}),u(Lp,{found:s})]})]}),s.views?.map(i=>u("div",{children:[u("h3",{children:["View “",i,"”"]}),u(Pp,{name:e,sworm:t,
view:i})]},i))]})})]})};var $r=5e3,Ba=100,Dp=1e3,Ga="results",ja=()=>[...document.querySelectorAll(\`#\${Ga} a.name\`)],qa=()=>{let{path:[e],query:t}=rt(),
n=zt(null),l=e==="processes";ft(()=>{let i=c=>{let h=/INPUT|SELECT|TEXTAREA/.test(document.activeElement?.tagName??"");c.
key!=="/"||h||c.ctrlKey||c.metaKey||(c.preventDefault(),n.current.select())};return document.addEventListener("keydown",
i),()=>document.removeEventListener("keydown",i)},[]);let o=i=>kt(_e(["processes"],{text:i,sworm:l?t.sworm:void 0}),l),s=i=>{
i.key==="ArrowDown"&&(i.preventDefault(),ja()[0]?.focus())};return u("form",{role:"search",onSubmit:i=>{i.preventDefault(),
l&&kt(_e(["processes"],{...t,open:1}),!0)},children:u("input",{ref:n,type:"search","aria-label":"Find a process",placeholder:"\\
Find a process  ( / )",autocomplete:"off",spellcheck:!1,value:l?t.text??"":"",onInput:({currentTarget:{value:i}})=>o(i),
onKeyDown:s})})},Op=e=>{let t={ArrowDown:1,ArrowUp:-1}[e.key];if(t===void 0)return;e.preventDefault();let n=ja(),l=n.indexOf(
document.activeElement)+t;l<0?document.querySelector("[role=search] input").focus():n[l]?.focus()},Np=({sworm:e,text:t})=>{
let n=ze("stored",{sworm:e,prefix:t,limit:Ba},$r),l=n.data?.names.filter(({isAsleep:o})=>o)??[];return n.error!==void 0?
u("p",{class:"error",children:["The store of ",e,": ",n.error]}):l.length===0?null:u(K,{children:[u("h3",{children:["Asl\\
eep in ",e]}),u("ol",{class:"list",children:l.map(({name:o})=>u("li",{children:u(Pt,{class:"name",name:o,sworm:e})},o))})]})},
Fp=({isPartial:e,matches:t,names:n})=>u(K,{children:[u("p",{class:"hint",role:"status",children:[t===0?"No process has s\\
uch a name":Le(t,"process","processes"),t===Dp?" or more":"",t>n.length?\`, the first \${n.length} are shown\`:"",e?". Ther\\
e are too many names to search all of them: type the whole name":""]}),u("table",{children:[u("caption",{class:"unseen",
children:"Processes"}),u("thead",{children:u("tr",{children:[u("th",{scope:"col",children:"Name"}),u("th",{scope:"col",class:"\\
minor",children:"Type"}),u("th",{scope:"col",class:"minor",children:"Sworm"}),u("th",{scope:"col",children:"Node"})]})}),
u("tbody",{id:Ga,onKeyDown:Op,children:n.map(({name:l,node:o,sworm:s,type:i})=>u("tr",{children:[u("td",{children:u(Pt,{
class:"name",name:l,sworm:s})}),u("td",{class:"minor",children:i}),u("td",{class:"minor",children:s}),u("td",{children:u(
dt,{node:o})})]},JSON.stringify([s,l])))})]})]}),Ka=()=>{let{query:e}=rt(),{sworm:t="",text:n=""}=e,l=ze("find",{text:n,
sworm:t,limit:Ba},$r),{data:o=[]}=ze("sworms",{},$r),s=o.filter(c=>c.isStored&&(t===""||c.sworm===t));ft(()=>{if(e.open===
void 0||l.isStale||l.data===void 0)return;let[c]=l.data.names;kt(_e(["processes"],{text:n,sworm:t}),!0),c!==void 0&&kt(Zn(
c.sworm,c.name))},[e.open,l.data]);let i=c=>kt(_e(["processes"],{text:n,sworm:c}),!0);return u("section",{"aria-labelled\\
by":"processes",children:[u("header",{children:[u("h2",{id:"processes",children:"Processes"}),u("label",{children:["in",
" ",u("select",{value:t,onChange:({currentTarget:{value:c}})=>i(c),children:[u("option",{value:"",children:"all sworms"}),
o.map(({names:c,sworm:h})=>u("option",{value:h,children:[h," (",c,")"]},h))]})]})]}),u(Xe,{live:l,children:c=>u(Fp,{...c})}),
s.map(({sworm:c})=>u(Np,{sworm:c,text:n},c))]})};var Ur=5e3,Ya={Running:"ok",Suspended:"ok",Stuck:"critical",Succeeded:"ok",Failed:"warning",Interrupted:"warning",NotStarted:"\\
warning"},Ja=({status:e})=>u(Bt,{level:Ya[e],children:e}),zr=(e,t,n)=>({id:e,label:t,value:l=>n(l)??null,show:l=>n(l)===
void 0?null:u(sn,{ms:n(l)})}),Hp=e=>[{id:"id",label:"Execution",isText:!0,value:({id:t})=>t,show:({id:t,key:n,reason:l})=>u(
K,{children:[u("a",{href:_e(["execution",e,t]),children:n||t}),l===void 0?null:u("div",{class:"hint",children:l})]})},{id:"\\
status",label:"Status",isText:!0,value:t=>t.status,show:t=>u(Ja,{...t})},{...zr("started","Started",t=>t.startedMs),isMinor:!0},
zr("since","Since",t=>t.sinceMs)],Vp=({workflow:e})=>{let{path:t,query:{after:n,status:l}}=rt(),o=ze("executions",{workflow:e,
status:l,after:n},Ur);return u(K,{children:[u("form",{class:"choices",onSubmit:s=>{s.preventDefault(),kt(_e(["execution",
e,String(new FormData(s.currentTarget).get("key"))]))},children:[u("input",{name:"key","aria-label":"Key or id of an exe\\
cution",placeholder:"Key or id",autocomplete:"off",required:!0}),u("button",{type:"submit",children:"Open"})]}),u("nav",
{class:"choices","aria-label":"Status",children:[void 0,...Object.keys(Ya)].map(s=>u("a",{href:_e(t,{status:s}),"aria-cu\\
rrent":s===l?"true":void 0,children:s??"All"},s))}),u(Xe,{live:o,children:({executions:s,next:i})=>u(K,{children:[u(Sn,{
caption:\`Executions of \${e}\`,columns:Hp(e),rows:s,keyOf:({id:c})=>c,empty:i===void 0?"No such execution":"None among the\\
se"}),i===void 0?null:u("p",{children:u("a",{href:_e(t,{status:l,after:i}),children:"Next page"})})]})})]})},Qa=({chosen:e})=>u(
"section",{children:[u("h2",{children:"Workflows"}),u(Xe,{live:ze("workflows",{},Ur),children:t=>{let n=e||t[0];return n===
void 0?u("p",{class:"empty",children:"No node runs a workflow"}):u(K,{children:[u("nav",{class:"choices","aria-label":"W\\
orkflows",children:t.map(l=>u("a",{href:_e(["workflows",l]),"aria-current":l===n?"true":void 0,children:l},l))}),u(Vp,{workflow:n},
n)]})}})]}),Ip=({attempt:e=1,kind:t,name:n})=>{if(t!=="child")return u(K,{children:[n," ",e===1?null:u("span",{class:"hi\\
nt",children:["attempt ",e]})]});let l=n.lastIndexOf("/");return u("a",{href:_e(["execution",n.slice(0,l),n.slice(l+1)]),
children:n})},Wp=[{id:"number",label:"No.",isMinor:!0,value:e=>e.number,show:e=>e.number},{id:"name",label:"Step",isText:!0,
value:e=>e.name,show:e=>u(Ip,{...e})},{id:"kind",label:"Kind",isText:!0,isMinor:!0,value:e=>e.kind,show:e=>e.kind},{id:"\\
outcome",label:"Outcome",isText:!0,value:e=>e.outcome,show:e=>u("span",{class:"word",children:e.outcome})},zr("at","At",
e=>e.atMs)],Za=({id:e,workflow:t})=>{let{path:n,query:l}=rt(),o=Number(l.from??0);return u("section",{children:[u("h2",{
children:[u("a",{href:_e(["workflows",t]),children:t})," ",u("span",{class:"hint",children:e})]}),u(Xe,{live:ze("executi\\
on",{workflow:t,id:e,from:o},Ur),children:({count:s,pending:i,reason:c,status:h,steps:m})=>{let y=o+m.length>=s,g=y?i.map(
w=>({...w,outcome:"pending",atMs:w.untilMs})):[],d=[...m,...g].map((w,x)=>({...w,number:o+x+1}));return u(K,{children:[u(
"p",{children:[u(Ja,{status:h})," ",u("span",{class:"hint",children:["after ",Le(s,"step")]})]}),c===""?null:u("p",{class:"\\
error",children:c}),u(Sn,{caption:"Steps",columns:Wp,rows:d,keyOf:w=>\`\${w.number}\`,empty:"No step yet"}),y?null:u("p",{children:u(
"a",{href:_e(n,{from:o+m.length}),children:"Next page"})})]})}})]})};var $p=3e3,Xa={"":"Overview",messages:"Messages",processes:"Processes",workflows:"Workflows",events:"Events"},eu={node:"",
process:"processes",execution:"workflows"},zp=(e,{data:t})=>{let[n="",l="",o=""]=e.path,s=ir(e);return n==="messages"?u(
ui,{minutes:s}):n==="processes"?u(Ka,{}):n==="process"?u(Ua,{sworm:l,name:o},\`\${l}/\${o}\`):n==="workflows"?u(Qa,{chosen:l}):
n==="execution"?u(Za,{workflow:l,id:o},\`\${l}/\${o}\`):n==="events"?u(ti,{}):t===void 0?null:n==="node"?u(Ia,{id:l,overview:t,
minutes:s},l):u(Wa,{overview:t,minutes:s})},Up=({onToken:e})=>u("form",{class:"token",onSubmit:t=>{t.preventDefault(),Qs(
String(new FormData(t.currentTarget).get("token"))),e()},children:[u("label",{for:"token",children:"This node requires i\\
ts token"}),u("input",{id:"token",name:"token",type:"password",autocomplete:"off",required:!0}),u("button",{type:"submit",
children:"Continue"})]}),Bp=e=>{let t=zt(null),n=zt(e);return ft(()=>{n.current!==e&&(n.current=e,e!=="processes"&&(scrollTo(
0,0),t.current?.focus()))},[e]),t},Gp=({onToken:e})=>{let t=rt(),[n=""]=t.path,l=Bp(t.path.join("/")),s=ze("overview",{minutes:n===
""||n==="node"?ir(t):1},$p),i=[...t.path.slice(1),Xa[eu[n]??n],"Sworm"];return ft(()=>{document.title=i.filter(Boolean).
join(" · ")}),u(K,{children:[u("header",{class:"top",children:[u("h1",{children:"Sworm"}),u("nav",{"aria-label":"Views",
children:Object.entries(Xa).map(([c,h])=>u("a",{href:_e([c]),"aria-current":c===(eu[n]??n)?"page":void 0,children:h},c))}),
u(qa,{})]}),s.needsToken?u(Up,{onToken:e}):u(K,{children:[u(ri,{live:s}),u("main",{ref:l,tabIndex:-1,children:zp(t,s)})]})]})},
jp=()=>{let[e,t]=ot(0);return u(Gp,{onToken:()=>t(e+1)},e)};Ns(u(jp,{}),document.body);})();
`
