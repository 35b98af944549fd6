/**
 * Proves that the program of another node has ended: its port can be bound, in the same kernel and network namespace.
 *
 * Clones of a virtual machine have the same ids for both. So each node also creates a _marker_, an empty file in the kernel's memory,
 * and the proof needs that file. A node that closes removes its marker before it releases its port, since its program lives on.
 * So does a node whose port another node of the same program has got, as under `bun --hot`.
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

const pathOf = (marker: string): string => `/dev/shm/sworm-${marker}`

const removeMarker = (marker: string): void => orUndefined(() => unlinkSync(pathOf(marker)))

/**
 * Only an IP address identifies a port. Older versions of Bun report the name that was given instead, and `localhost` may have two
 * addresses, of which a living node holds only one.
 */
const isExact = (host: string): boolean => isIP(host) !== 0

/** The text comes from the store, and must not lead to any other file. */
const parsePort = (text: string): DescribedPort | undefined => {
  const [, namespace, marker, host, port] = /^(\S+) ([\da-f-]{36}) (\S+) ([1-9]\d*)$/.exec(text) ?? []
  return port === undefined || !isExact(host!)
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

const HOLDERS = Symbol.for("sworm/websocket/portHolders")

/**
 * Records the port of a living node, and returns the function that removes the record. Under `bun --hot`, a new node gets the server
 * of the old node, and either node releases the port of both when it closes. Both nodes therefore withdraw their proofs.
 */
const holdPort = (holder: PortHolder): () => void => {
  // The set is global, since a reload evaluates this module again.
  const holders = (globalThis as { [HOLDERS]?: Set<PortHolder> })[HOLDERS] ??= new Set()
  const sharing = [...holders.add(holder)].filter(({ address }) => address === holder.address)
  if (sharing.length > 1) sharing.forEach(({ withdraw }) => withdraw())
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

/** The scope has to close before the port `bound` does. `flush` writes all queued frames synchronously. */
export const makeDeathProofs = Effect.fnUntraced(function* (
  bound: Address | undefined,
  flush: () => void
): Effect.fn.Return<DeathProofs, never, Scope.Scope> {
  const [namespace, marker] = [ownNamespace(), crypto.randomUUID()]
  let held = namespace !== undefined && bound !== undefined && isExact(bound.host) ? bound : undefined
  let described: string | undefined
  const withdraw = (): void => {
    held = undefined
    if (described !== undefined) removeMarker(marker)
  }
  const release = held && holdPort({ address: formatAddress(held), withdraw })
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      withdraw()
      release?.()
    })
  )
  const neighbourOf = (text: string): DescribedPort | undefined => {
    const other = parsePort(text)
    return other?.namespace === namespace && other?.marker !== marker ? other : undefined
  }
  return {
    describePort: () =>
      described ??= orUndefined(() => {
        if (held === undefined) return undefined
        writeFileSync(pathOf(marker), "", { flag: "wx" })
        return `${namespace} ${marker} ${held.host} ${held.port}`
      }),
    isAbandoned: Effect.fnUntraced(function* (text) {
      const other = neighbourOf(text)
      if (other === undefined || !existsSync(pathOf(other.marker))) return false
      const hasBound = other.host === held?.host && other.port === held.port && !sharesPorts()
      // The other node may have closed in between.
      return (hasBound || (yield* canBind(other))) && existsSync(pathOf(other.marker))
    }),
    forget: (text) => {
      const other = neighbourOf(text)
      if (other !== undefined) removeMarker(other.marker)
    },
    onExit: (listener) =>
      onExit(() => {
        listener()
        flush()
      })
  }
})
