// Cuts a Node process off from all networks: a server listens on a free port of 127.0.0.1, whatever address it asks for,
// and nothing is dialled, sent or looked up.
import dgram from "node:dgram"
import dns from "node:dns"
import { syncBuiltinESMExports } from "node:module"
import net from "node:net"
import process from "node:process"

const failure = (code: string): Error => Object.assign(new Error(`${code}: this process is offline`), { code })

const listenOnLoopback = (): void => {
  const listen = net.Server.prototype.listen as (options: net.ListenOptions, ready?: () => void) => net.Server
  net.Server.prototype.listen = function (this: net.Server, ...args: Array<unknown>): net.Server {
    const ready = args.find((arg): arg is () => void => typeof arg === "function")
    return listen.call(this, { host: "127.0.0.1", port: 0 }, ready)
  }
}

/** Refuses loopback, too: a port in an example may belong to another program of this machine. */
const refuseConnections = (onRefused: () => void): void => {
  net.Socket.prototype.connect = function (this: net.Socket): net.Socket {
    onRefused()
    // writes wait while a socket connects; otherwise they would fail first, with another error
    Object.assign(this, { connecting: true })
    setImmediate(() => this.destroy(failure("ECONNREFUSED")))
    return this
  }
}

const refuseDatagrams = (): void => {
  function refuse(this: dgram.Socket): dgram.Socket {
    process.nextTick(() => this.emit("error", failure("EACCES")))
    return this
  }
  Object.assign(dgram.Socket.prototype, { bind: refuse, connect: refuse, send: refuse })
}

const refuseLookups = (): void => {
  const byPromise = (): Promise<never> => Promise.reject(failure("ENOTFOUND"))
  const byCallback = (...args: Array<unknown>): void => {
    const [host, done] = [args[0], args.at(-1) as (error: Error | null, ...found: Array<unknown>) => void]
    // `listen` looks up its host even if that is an address
    if (host !== "127.0.0.1") return process.nextTick(done, failure("ENOTFOUND"))
    const wantsAll = (args[1] as dns.LookupOptions).all === true
    process.nextTick(done, null, ...wantsAll ? [[{ address: host, family: 4 }]] : [host, 4])
  }
  const replace = (target: object, refuse: unknown): void => {
    const names = Object.getOwnPropertyNames(target).filter((name) => /^(lookup|resolve|reverse)/.test(name))
    Object.assign(target, Object.fromEntries(names.map((name) => [name, refuse])))
  }
  for (const target of [dns, dns.Resolver.prototype]) replace(target, byCallback)
  for (const target of [dns.promises, dns.promises.Resolver.prototype]) replace(target, byPromise)
}

/** Takes this process offline for good. `onRefused` is called for each connection that it tries to open. */
export const goOffline = (onRefused: () => void): void => {
  listenOnLoopback()
  refuseConnections(onRefused)
  refuseDatagrams()
  refuseLookups()
  syncBuiltinESMExports()
}
