/** A relay to a test's server that can fall silent, without telling either side. */
import { Effect } from "effect"
import type { Buffer } from "node:buffer"
import { connect, type Socket } from "node:net"
import { serve } from "../../cluster/proxy.ts"

export const startRelay = Effect.fnUntraced(function* (url: string) {
  let target = new URL(url).port
  const sockets: Array<Socket> = []
  let last: string | undefined
  let missingBytes = Infinity
  let isSilent = false
  let losses = 0
  let idleMsMax = Infinity
  const cut = Effect.sync(() => sockets.forEach((socket) => socket.destroy()))
  yield* Effect.addFinalizer(() => cut)
  const port = yield* serve((near) => {
    const far = connect(Number(target), "127.0.0.1").on("error", () => {})
    sockets.push(near, far)
    const before = losses
    let [usedMs, isForgotten] = [performance.now(), false]
    const isLost = (): boolean => {
      isForgotten ||= performance.now() - usedMs > idleMsMax
      usedMs = performance.now()
      return isSilent || isForgotten || losses > before
    }
    far.on("data", (data) => isLost() || near.write(data)).on("end", () => isLost() || near.end())
    near.on("end", () => isLost() || far.end()).on("data", (data: Buffer) => {
      const isLast = last !== undefined && data.includes(last)
      if (isLast && !isLost()) far.write(data.subarray(0, -missingBytes))
      isSilent ||= isLast
      if (!isLost()) far.write(data)
    })
  })
  return {
    port,
    url: url.replace(target, `${port}`),
    cut,
    isSilent: () => isSilent,
    /** Leads new connections to this port. */
    pointTo: (next: number) => void (target = `${next}`),
    /** Silences each connection that has been idle for this long, as a NAT gateway does. */
    forgetAfter: (ms: number) => void (idleMsMax = ms),
    /** Silences the open connections for good. New ones lead to this port. */
    lose: (next: number) => {
      losses++
      target = `${next}`
    },
    /** Silences the relay from the first request that has this text. With `bytes`, that request loses only its last bytes. */
    silenceAt: (text: string, bytes = Infinity) => {
      last = text
      missingBytes = bytes
    }
  }
})
