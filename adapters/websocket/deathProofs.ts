/**
 * Proves that the program of another node has ended, by binding that node's port in the same kernel and network
 * namespace.
 *
 * Clones of a virtual machine have the same kernel and namespace ids. Each node therefore also creates a _marker_,
 * which is an empty file in the kernel's memory, and the proof requires that file. A node that closes removes its
 * marker before it releases its port, because its program keeps running. A node also removes its marker when another
 * node of the same program gets its port, as happens under `bun --hot`.
 */
import { Effect, type Scope } from "effect"
import { existsSync, readFileSync, readlinkSync, unlinkSync, writeFileSync } from "node:fs"
import { isIP } from "node:net"
import process from "node:process"
import type { DeathProofs } from "../../src/Transport.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"
import { type Address, formatAddress } from "./address.ts"
import { canBind, sharesPorts } from "./listening.ts"
import { hasAllPermissions } from "../../src/util/environment.ts"

interface DescribedPort extends Address {
  readonly namespace: string
  readonly marker: string
}

const markerPath = (marker: string): string => `/dev/shm/sworm-${marker}`

const removeMarker = (marker: string): void => orUndefined(() => unlinkSync(markerPath(marker)))

/**
 * Only an IP address identifies a port. Older versions of Bun report the configured name instead, and `localhost` may
 * have two addresses, of which a live node holds only one.
 */
const isIpAddress = (host: string): boolean => isIP(host) !== 0

/**
 * Parses the description of a port. The pattern is strict because the string comes from the store and becomes part of a
 * file path.
 */
const parsePort = (text: string): DescribedPort | undefined => {
  const [, namespace, marker, host, port] = /^(\S+) ([\da-f-]{36}) (\S+) ([1-9]\d*)$/.exec(text) ?? []
  return port === undefined || !isIpAddress(host!)
    ? undefined
    : { namespace: namespace!, marker: marker!, host: host!, port: Number(port) }
}

/** Identifies the kernel's boot and the network namespace, on Linux. Deno opens `/proc` only with all permissions. */
const ownNamespace = (): string | undefined =>
  !hasAllPermissions()
    ? undefined
    : orUndefined(() =>
      `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()}/${readlinkSync("/proc/self/ns/net")}`
    )

interface PortHolder {
  readonly address: string
  /** Removes the marker of the node, so that its port can't prove its death. */
  readonly withdraw: () => void
}

const PORT_HOLDERS_KEY = Symbol.for("sworm/websocket/portHolders")

/**
 * Records the port of a living node, and returns the function that removes the record. Under `bun --hot`, a new node gets the server
 * of the old node, and either node releases the port of both when it closes. Both nodes therefore withdraw their proofs.
 */
const holdPort = (holder: PortHolder): () => void => {
  // The set is global, since a reload evaluates this module again.
  const holders = (globalThis as { [PORT_HOLDERS_KEY]?: Set<PortHolder> })[PORT_HOLDERS_KEY] ??= new Set()
  const holdersOfAddress = [...holders.add(holder)].filter(({ address }) => address === holder.address)
  if (holdersOfAddress.length > 1) holdersOfAddress.forEach(({ withdraw }) => withdraw())
  return () => holders.delete(holder)
}

/** All nodes of a program share one listener, since the runtime warns about more than ten. */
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
 * Creates the death proofs for a node. The scope must close before the port `bound` is released. `flush` must write all
 * queued frames synchronously.
 */
export const makeDeathProofs = Effect.fnUntraced(function* (
  bound: Address | undefined,
  flush: () => void
): Effect.fn.Return<DeathProofs, never, Scope.Scope> {
  const [namespace, marker] = [ownNamespace(), crypto.randomUUID()]
  let heldAddress = namespace !== undefined && bound !== undefined && isIpAddress(bound.host) ? bound : undefined
  let description: string | undefined
  const withdraw = (): void => {
    heldAddress = undefined
    if (description !== undefined) removeMarker(marker)
  }
  const release = heldAddress && holdPort({ address: formatAddress(heldAddress), withdraw })
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      withdraw()
      release?.()
    })
  )
  const parseLocalPeerPort = (text: string): DescribedPort | undefined => {
    const other = parsePort(text)
    return other?.namespace === namespace && other?.marker !== marker ? other : undefined
  }
  return {
    describePort: () =>
      description ??= orUndefined(() => {
        if (heldAddress === undefined) return undefined
        writeFileSync(markerPath(marker), "", { flag: "wx" })
        return `${namespace} ${marker} ${heldAddress.host} ${heldAddress.port}`
      }),
    isAbandoned: Effect.fnUntraced(function* (text) {
      const other = parseLocalPeerPort(text)
      if (other === undefined || !existsSync(markerPath(other.marker))) return false
      const hasBound = other.host === heldAddress?.host && other.port === heldAddress.port && !sharesPorts()
      // The marker is checked again, because the other node may have closed normally in the meantime.
      return (hasBound || (yield* canBind(other))) && existsSync(markerPath(other.marker))
    }),
    forget: (text) => {
      const other = parseLocalPeerPort(text)
      if (other !== undefined) removeMarker(other.marker)
    },
    onExit: (listener) =>
      onExit(() => {
        listener()
        flush()
      })
  }
})
