/** `reset`: starts a process that has crashed too often, or whose state no node can read. */
import { Effect, Exit } from "effect"
import { isClusterWhole } from "../kinds/formerHolders.ts"
import type { Kinds } from "../kinds/kind.ts"
import { Method, type ReplyOf } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { type RETRY, retrying, tryAgain, untilAwake } from "../node/retries.ts"
import { registrationsOf } from "../protocol/rules/claims.ts"
import { haveRegistrationsEnded } from "../protocol/rules/lives.ts"
import type { RegistrationParts } from "../registry/wiring.ts"
import type { ResetOptions } from "../Supervisor.ts"
import { NotRegistered, type ProcessRef, type RegisterError, Unavailable } from "../SwormError.ts"
import type { PermanentFailures } from "./permanentFailures.ts"
import type { Takeovers } from "./takeover.ts"

/** How long `reset` waits for the process to run. */
const START_TIMEOUT_MS = 30_000

export interface ResetParts extends Pick<RegistrationParts, "changes" | "registerClient"> {
  readonly core: Core
  readonly permanentFailures: PermanentFailures
  readonly takeovers: Takeovers
  readonly kinds: Kinds
}

type Reset = Effect.Effect<ProcessRef, NotRegistered | RegisterError>

/** How long the node that runs a reset process waits until the new state is stored. */
const STORE_TIMEOUT_MS = 10_000
const POLL_MS = 20

/**
 * The response of the process's node to a reset. `"running"` means that the process was not paused, and retains its
 * state.
 */
type ResetResponse = ReplyOf<typeof Method.reset>

/** Implements `reset`, both on the calling node and on the node that runs the process. */
export class Resetter {
  readonly #parts: ResetParts

  constructor(parts: ResetParts) {
    this.#parts = parts
    parts.core.parts.requests.answer(
      Method.reset,
      ({ dropsState, name, sworm }) => this.#resumeHere(sworm, name, dropsState)
    )
  }

  reset(sworm: string, name: string, { dropState = false }: ResetOptions = {}): Reset {
    const { core, permanentFailures, takeovers } = this.#parts
    const { directory } = core.parts
    const isFreed = !directory.isClaimed(sworm, name) && permanentFailures.find(sworm, name) !== undefined
    // A durable name without a claim may be asleep: a permanent failure doesn't free such a name, so its process must
    // be woken from the store.
    const maySleep = directory.isStored(sworm) && !directory.isClaimed(sworm, name)
    const shouldResume = directory.ref(sworm, name) !== undefined || maySleep || (dropState && !isFreed)
    return shouldResume
      ? this.#resume(sworm, name, dropState)
      : takeovers.reset(sworm, name) ?? this.#register(sworm, name, dropState)
  }

  /** Registers a name again that was freed when its process failed permanently. */
  #register(sworm: string, name: string, dropsState: boolean): Reset {
    const { changes, core, permanentFailures, registerClient } = this.#parts
    const entry = permanentFailures.find(sworm, name)
    if (entry === undefined) return Effect.fail(new NotRegistered({ sworm, name }))
    const { epoch, groups, metadata, spec } = entry
    return Effect.gen({ self: this }, function* () {
      if (dropsState) this.#reportDrop({ sworm, name, node: core.parts.node.id, epoch })
      const ref = yield* registerClient.register({ sworm, name, spec, metadata })
      for (const group of groups) yield* changes.change(sworm, name, { _tag: "Join", group })
      return ref
    })
  }

  /** Restarts a process that has kept its name, which may be asleep or unable to start, and waits until it runs. */
  #resume(sworm: string, nameOrAlias: string, dropsState: boolean): Reset {
    const { core, kinds, takeovers } = this.#parts
    const { directory } = core.parts
    const operation = `reset "${nameOrAlias}"`
    const notRegistered = Effect.fail(new NotRegistered({ sworm, name: nameOrAlias }))
    const awaitRunning = (last: ProcessRef, raiseVersionAboveEpoch: number): Reset =>
      retrying(core, operation, START_TIMEOUT_MS, () => {
        // The wait ends if the process has been deleted or has fallen asleep since it was reset.
        if (!directory.isClaimed(sworm, last.name)) return Exit.succeed(last)
        const ref = directory.ref(sworm, last.name)
        return ref !== undefined && ref.epoch > raiseVersionAboveEpoch ? Exit.succeed(ref) : tryAgain
      })
    const attempt = (): Effect.Effect<ProcessRef | typeof RETRY, NotRegistered | RegisterError> => {
      const name = directory.resolve(sworm, nameOrAlias)?.name ?? nameOrAlias
      if (!directory.isClaimed(sworm, name)) {
        const retry = () => directory.isClaimed(sworm, name) ? attempt() : tryAgain
        const awaitWakeAndRetry = Effect.flatMap(untilAwake(core, sworm, name), retry)
        return Effect.flatMap(
          kinds.sleeping.wake(sworm, name),
          (woken) => woken === "absent" ? notRegistered : awaitWakeAndRetry
        )
      }
      const ref = directory.ref(sworm, name)
      const type = directory.view(sworm, name).claims[0]?.claim.spec?.type
      const node = ref?.node ?? core.hosts.of(sworm, type)[0]?.id
      if (node === undefined) return tryAgain
      const last = ref ?? { sworm, name, node, epoch: directory.view(sworm, name).highestEpoch }
      return Effect.flatMap(
        this.#requestReset(node, sworm, name, dropsState),
        (resumed): ReturnType<typeof attempt> => {
          if (resumed === "busy") return tryAgain
          if (resumed === "no snapshots") return takeovers.reset(sworm, name) ?? notRegistered
          if (resumed !== "not stored") return awaitRunning(last, resumed === "restarts" ? ref?.epoch ?? -1 : -1)
          const detail = "it has started from its args, but its new state is not stored yet: the old one may come back"
          return Effect.fail(new Unavailable({ operation, detail }))
        }
      )
    }
    return retrying(core, operation, START_TIMEOUT_MS, attempt)
  }

  #requestReset(
    node: string,
    sworm: string,
    name: string,
    dropsState: boolean
  ): Effect.Effect<ResetResponse, Unavailable> {
    const { node: self, requests } = this.#parts.core.parts
    if (node === self.id) return this.#resumeHere(sworm, name, dropsState)
    return Effect.mapError(
      requests.ask(node, Method.reset, { sworm, name, dropsState }, START_TIMEOUT_MS),
      ({ detail }) => new Unavailable({ operation: `reset "${name}"`, detail })
    )
  }

  readonly #resumeHere = Effect.fnUntraced({ self: this }, function* (
    this: Resetter,
    sworm: string,
    name: string,
    dropsState: boolean
  ): Effect.fn.Return<ResetResponse> {
    const { core: { names, parts: { directory, processes } }, kinds, takeovers } = this.#parts
    // The response is "busy" if this node doesn't host the sworm. The request may be meant for an earlier boot of this
    // node, or may have arrived while the node is leaving.
    if (processes.hosted(sworm) === undefined && names.entry(sworm, name)?.claim?.mode !== "adopted") return "busy"
    const storedEnd = kinds.ofSworm(sworm).end
    // A process that outlasts its crash loops is also reset between two pauses, since an operator can't time the request.
    // Any other process pauses only if it has failed to start after a move.
    const instance = processes.get(sworm, name)
    if (storedEnd === undefined && !instance?.outlastsCrashLoops && !instance?.isPaused) return "no snapshots"
    if (storedEnd !== undefined && dropsState && this.#mayForgetSenders(sworm, name)) {
      if (!(yield* storedEnd.prepareReset(sworm, name))) return "busy"
    }
    const before = processes.get(sworm, name)
    const registrations = registrationsOf(directory.view(sworm, name).claims)
    if (!dropsState) return before === undefined ? "busy" : before.lifecycle.endPause() ? "restarts" : "running"
    const hasResetBegun = before === undefined ? yield* takeovers.startFromArgs(sworm, name) : before.lifecycle.reset()
    const process = processes.get(sworm, name)
    if (!hasResetBegun || process === undefined) return "busy"
    this.#reportDrop(process.ref)
    const { snapshots } = process
    if (snapshots === undefined) return "restarts"
    snapshots.ancestry.discardUnseenStates(process.epoch)
    // A waiting reset also discards a stored state that the process has not read yet.
    const endWait = snapshots.beginResetWait()
    const isStored = (): boolean => {
      snapshots.schedule(0)
      // A deletion also ends the wait, because a process that calls `stop` or is unregistered may never store another
      // snapshot.
      return snapshots.isStored || haveRegistrationsEnded(registrations, directory.view(sworm, name).deletedIds)
    }
    const stored = yield* Effect.repeat(Effect.sleep(POLL_MS), { until: isStored }).pipe(
      Effect.timeoutOption(STORE_TIMEOUT_MS),
      Effect.ensuring(Effect.sync(endWait))
    )
    return stored._tag === "Some" ? "restarts" : "not stored"
  })

  /**
   * Whether the reset may discard the process's memory of the sends that it has received. If the process doesn't run
   * here, or another instance may be running, only the store knows whether there is such data, so the result is
   * `true`.
   */
  #mayForgetSenders(sworm: string, name: string): boolean {
    const { authority, directory, members, processes } = this.#parts.core.parts
    const process = processes.get(sworm, name)
    if (!directory.isClaimed(sworm, name)) return false
    return process === undefined || process.selfDeletion.forgetsSenders ||
      (authority === undefined && !isClusterWhole(members))
  }

  #reportDrop(ref: ProcessRef): void {
    const detail = "it was reset with dropState, and starts from its args"
    this.#parts.core.reports.emit({ _tag: "StateDropped", ref, detail })
  }
}
