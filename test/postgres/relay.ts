/** A relay to a test's server that can fall silent, without telling either side. */
import { Effect } from "effect"
import { connect, type Socket } from "node:net"
import { serve } from "../cluster/proxy.ts"

export const startRelay = Effect.fnUntraced(function* (url: string) {
  const target = new URL(url).port
  const sockets: Array<Socket> = []
  let last: string | undefined
  let isSilent = false
  const cut = Effect.sync(() => sockets.forEach((socket) => socket.destroy()))
  yield* Effect.addFinalizer(() => cut)
  const port = yield* serve((near) => {
    const far = connect(Number(target), "127.0.0.1").on("error", () => {})
    sockets.push(near, far)
    far.on("data", (data) => isSilent || near.write(data)).on("end", () => isSilent || near.end())
    near.on("data", (data) => (isSilent ||= last !== undefined && data.includes(last)) || far.write(data))
  })
  return {
    port,
    url: url.replace(target, `${port}`),
    cut,
    isSilent: () => isSilent,
    /** Nothing passes from the first request on that has this text. */
    silenceAt: (text: string) => void (last = text)
  }
})
