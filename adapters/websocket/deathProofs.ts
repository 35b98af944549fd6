/**
 * Proves that the program of another node has ended: its port can be bound, in the same kernel and network namespace.
 *
 * Clones of a virtual machine have the same ids for both. So each node also creates a _marker_, an empty file in the kernel's memory,
 * and the proof needs that file. A node that closes removes its marker before it releases its port, since its program lives on.
 */
import { Effect, type Scope } from "effect"
import { existsSync, readFileSync, readlinkSync, unlinkSync, writeFileSync } from "node:fs"
import process from "node:process"
import type { DeathProofs } from "../../src/Transport.ts"
import { orUndefined } from "../../src/util/orUndefined.ts"
import type { Address } from "./address.ts"
import { canBind, sharesPorts } from "./listening.ts"
import { hasAllPermissions } from "../../src/util/environment.ts"

interface DescribedPort extends Address {
  readonly namespace: string
  readonly marker: string
}

const pathOf = (marker: string): string => `/dev/shm/sworm-${marker}`

const removeMarker = (marker: string): void => orUndefined(() => unlinkSync(pathOf(marker)))

/** The text comes from the store, and must not lead to any other file. */
const parsePort = (text: string): DescribedPort | undefined => {
  const [, namespace, marker, host, port] = /^(\S+) ([\da-f-]{36}) (\S+) ([1-9]\d*)$/.exec(text) ?? []
  return port === undefined ? undefined : { namespace: namespace!, marker: marker!, host: host!, port: Number(port) }
}

/** Identifies the kernel's boot and the network namespace, on Linux. Deno opens `/proc` only with all permissions. */
const ownNamespace = (): string | undefined =>
  !hasAllPermissions()
    ? undefined
    : orUndefined(() =>
      `${readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()}/${readlinkSync("/proc/self/ns/net")}`
    )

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
  let held = namespace === undefined ? undefined : bound
  let described: string | undefined
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      held = undefined
      if (described !== undefined) removeMarker(marker)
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
