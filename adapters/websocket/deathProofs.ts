/**
 * Proves that the program of another node has ended, by binding that node's port in the same kernel and network
 * namespace.
 *
 * Clones of a virtual machine have the same kernel and namespace ids. Each node therefore also creates a _marker_,
 * which is an empty file in the kernel's memory, and a node's death counts as proven only while its marker exists. A
 * node that closes removes its marker before it releases its port, because its program keeps running. A node also
 * removes its marker when another node of the same program gets its port, as happens under `bun --hot`.
 */
import { Effect, type Scope } from "effect"
import { existsSync, unlinkSync, writeFileSync } from "node:fs"
import { isIP } from "node:net"
import process from "node:process"
import type { DeathProofs } from "../../src/Transport.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"
import { type Address, formatAddress } from "./address.ts"
import { networkNamespace } from "./machineId.ts"
import { canBind, sharesPorts } from "./openPort.ts"

interface DescribedPort extends Address {
  readonly namespace: string
  readonly marker: string
}

const markerPath = (marker: string): string => `/dev/shm/sworm-${marker}`

const removeMarker = (marker: string): void => orUndefined(() => unlinkSync(markerPath(marker)))

/**
 * Parses the description of a port. The pattern is strict because the string comes from the store and becomes part of a
 * file path. The host must be an IP address, because a name such as `localhost` may have two addresses, of which a live
 * node holds only one.
 */
const parsePort = (text: string): DescribedPort | undefined => {
  const [, namespace, marker, host, port] = /^(\S+) ([\da-f-]{36}) (\S+) ([1-9]\d*)$/.exec(text) ?? []
  return port === undefined || isIP(host!) === 0
    ? undefined
    : { namespace: namespace!, marker: marker!, host: host!, port: Number(port) }
}

interface PortHolder {
  readonly address: string
  /** Removes the node's marker file, so that other nodes don't take its free port as proof of its death. */
  readonly withdraw: () => void
}

const PORT_HOLDERS_KEY = Symbol.for("sworm/websocket/portHolders")

/**
 * Registers the port of a live node in this program, and returns a function that removes the registration. Under `bun
 * --hot`, a new node gets the server of the old node, and either node releases the shared port when it closes. If two
 * nodes have the same port, both therefore remove their marker files, so that the free port proves neither node dead.
 */
const registerPort = (holder: PortHolder): () => void => {
  // The set is global, since a reload evaluates this module again.
  const holders = (globalThis as { [PORT_HOLDERS_KEY]?: Set<PortHolder> })[PORT_HOLDERS_KEY] ??= new Set()
  const holdersOfAddress = [...holders.add(holder)].filter(({ address }) => address === holder.address)
  if (holdersOfAddress.length > 1) holdersOfAddress.forEach(({ withdraw: removeOwnMarker }) => removeOwnMarker())
  return () => holders.delete(holder)
}

/**
 * The functions to run when the program exits. All nodes of a program share one `exit` listener, because the runtime
 * warns about more than ten listeners.
 */
const exitListeners = new Set<() => void>()
const runExitListeners = (): void => exitListeners.forEach((listener) => orUndefined(listener))

const onExit = (listener: () => void): () => void => {
  if (exitListeners.size === 0) process.on("exit", runExitListeners)
  exitListeners.add(listener)
  return () => {
    exitListeners.delete(listener)
    if (exitListeners.size === 0) process.off("exit", runExitListeners)
  }
}

/**
 * Creates the `DeathProofs` service, which proves that another node on this machine is dead by binding that node's
 * port. The scope must close before this node's port `bound` is released. `flush` must write all queued frames
 * synchronously, and is also called if the program exits before the scope has closed.
 */
export const makeDeathProofs = Effect.fnUntraced(function* (
  bound: Address | undefined,
  flush: () => void
): Effect.fn.Return<DeathProofs, never, Scope.Scope> {
  const [namespace, marker] = [networkNamespace(), crypto.randomUUID()]
  let heldAddress = namespace !== undefined ? bound : undefined
  let description: string | undefined
  const removeOwnMarker = (): void => {
    heldAddress = undefined
    if (description !== undefined) removeMarker(marker)
  }
  const unregisterPort = heldAddress && registerPort({ address: formatAddress(heldAddress), withdraw: removeOwnMarker })
  const stopFlushingAtExit = onExit(flush)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      stopFlushingAtExit()
      removeOwnMarker()
      unregisterPort?.()
    })
  )
  const parseLocalPeerPort = (text: string): DescribedPort | undefined => {
    const otherPort = parsePort(text)
    return otherPort?.namespace === namespace && otherPort?.marker !== marker ? otherPort : undefined
  }
  return {
    describePort: () =>
      description ??= orUndefined(() => {
        if (heldAddress === undefined) return undefined
        writeFileSync(markerPath(marker), "", { flag: "wx" })
        return `${namespace} ${marker} ${heldAddress.host} ${heldAddress.port}`
      }),
    isAbandoned: Effect.fnUntraced(function* (text) {
      const otherPort = parseLocalPeerPort(text)
      if (otherPort === undefined || !existsSync(markerPath(otherPort.marker))) return false
      const hasBound = otherPort.host === heldAddress?.host && otherPort.port === heldAddress.port && !sharesPorts()
      // The other node's marker file is checked again, because that node may have closed normally and removed the file
      // in the meantime.
      return (hasBound || (yield* canBind(otherPort))) && existsSync(markerPath(otherPort.marker))
    }),
    forget: (text) => {
      const otherPort = parseLocalPeerPort(text)
      if (otherPort !== undefined) removeMarker(otherPort.marker)
    },
    onExit: (listener) =>
      onExit(() => {
        listener()
        flush()
      })
  }
})
