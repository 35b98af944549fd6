/**
 * Asks the members for their snapshots of a name. A node that may have the newest snapshot is asked until it responds,
 * is gone, or reaches the backstop. The result lists the nodes that were still silent, so that a failover can report
 * them.
 */
import { Effect, Exit } from "effect"
import { withProgressTimeout } from "../membership/strict/progressTimeout.ts"
import type { NoResponse } from "../messaging/requests/requests.ts"
import { type BodyOf, Method } from "../messaging/requests/table.ts"
import type { Core } from "../node/core.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import * as Fiberless from "../util/effect/fiberless.ts"
import type { Alarms } from "../util/time/alarms.ts"
import { runAbortable } from "../util/time/timeLimit.ts"
import { TransferWindow } from "./transferWindow.ts"

/** How long a request for snapshots waits for a member that can't be a replica of the process. */
const MEMBER_TIMEOUT_MS = 1000
/** How long one request waits for a replica, which may have to send a large state over a slow link. */
export const RECALL_TIMEOUT_MS = 20_000
/** A possible replica may be silent for this long, even if the failure detector is quicker. */
const MIN_SILENCE_MS = 5000
export const RECALL_RETRY_MS = 100
/**
 * The most bytes that one node's responses may have in flight, which is half the default of `maxBufferedBytes`. Each
 * response counts as a full frame, since its size is unknown, and a larger one is sent in chunks.
 */
const MAX_BYTES_IN_FLIGHT = 32 * 1024 * 1024

type Recall = BodyOf<typeof Method.recall>

/** The nodes to ask, and which of them may have the newest snapshot. */
export interface AskedNodes {
  readonly all: ReadonlyArray<SectionId>
  /** The replicas that a claim lists. */
  readonly listed: ReadonlyArray<SectionId>
  /** The nodes that may be replicas although no claim lists them. They count as replicas until they fall silent. */
  readonly possible: ReadonlyArray<SectionId>
}

export interface Recalled {
  readonly found: ReadonlyArray<Snapshot>
  /** The living nodes that may have a newer snapshot, and have not responded. */
  readonly silent: ReadonlyArray<SectionId>
}

type RecallOutcome = ReadonlyArray<Snapshot> | "gone" | "silent"

/** Sends the requests with which a failover or a merge collects snapshots. */
export class ReplicaRequests {
  readonly #core: Core
  readonly #deadlines: Alarms
  /** How many requests for snapshots each member has responded to. */
  readonly #responseCounts = new Map<SectionId, number>()
  readonly #window = new TransferWindow(MAX_BYTES_IN_FLIGHT)

  constructor(core: Core, deadlines: Alarms) {
    this.#core = core
    this.#deadlines = deadlines
  }

  /**
   * Asks all these nodes. If a replica goes away instead of responding, the others are asked again, because a leaving
   * node passes its snapshots on, perhaps to a node that has already responded.
   */
  askAll(nodes: AskedNodes, body: Recall): Effect.Effect<Recalled> {
    const requests = Effect.forEach(nodes.all, (node) => this.#ask(node, nodes, body), {
      concurrency: nodes.all.length > 1 ? "unbounded" : 1
    })
    return Effect.flatMap(requests, (outcomes) => {
      const found = outcomes.flatMap((outcome) => typeof outcome === "string" ? [] : outcome)
      const silent = nodes.all.filter((_, at) => outcomes[at] === "silent")
      if (!outcomes.includes("gone")) return Effect.succeed({ found, silent })
      const responsive = nodes.all.filter((_, at) => typeof outcomes[at] !== "string")
      return Effect.map(
        this.askAll({ ...nodes, all: responsive }, body),
        (later) => ({ found: [...found, ...later.found], silent: [...silent, ...later.silent] })
      )
    })
  }

  #ask(section: SectionId, { listed, possible }: AskedNodes, body: Recall): Effect.Effect<RecallOutcome> {
    if (listed.includes(section)) return this.#askReplica(section, body)
    if (!possible.includes(section)) {
      return Effect.orElseSucceed(this.#request(section, body, MEMBER_TIMEOUT_MS), () => [])
    }
    // A busy node that responds to other requests for snapshots gets more time.
    const limit = {
      deadlines: this.#deadlines,
      responseCount: () => this.#responseCounts.get(section) ?? 0,
      limitMs: Math.max(MIN_SILENCE_MS, this.#core.parts.members.backstopMs),
      orElse: () => "silent" as const
    }
    return Effect.catch(withProgressTimeout(this.#askReplica(section, body), limit), Effect.succeed)
  }

  #askReplica(section: SectionId, body: Recall): Effect.Effect<RecallOutcome> {
    const { members, nowMs, options } = this.#core.parts
    const untilMs = nowMs() + Math.max(options.handoffTimeoutMs, this.#core.parts.members.backstopMs)
    const isGone = (): boolean => members.isGone(section)
    const watchUntilGone = (abort: (outcome: Effect.Effect<RecallOutcome>) => void): () => void => {
      const check = (): void => {
        if (isGone()) abort(Exit.succeed("gone"))
        else alarm = this.#deadlines.in(RECALL_RETRY_MS, check)
      }
      let alarm = this.#deadlines.in(RECALL_RETRY_MS, check)
      return () => this.#deadlines.cancel(alarm)
    }
    const attempt: Effect.Effect<RecallOutcome> = Effect.catch(
      runAbortable<RecallOutcome, unknown, never>(this.#request(section, body, RECALL_TIMEOUT_MS), watchUntilGone),
      (): Effect.Effect<RecallOutcome> =>
        isGone()
          ? Effect.succeed("gone")
          : nowMs() >= untilMs
          ? Effect.succeed("silent")
          : Effect.delay(attempt, RECALL_RETRY_MS)
    )
    return attempt
  }

  /** Sends one request for snapshots, as soon as its response fits into the window. `method` is `recall` or `parked`. */
  send(
    section: SectionId,
    method: typeof Method.recall,
    body: Recall,
    timeoutMs: number
  ): Effect.Effect<ReadonlyArray<Snapshot>, NoResponse> {
    const { options, requests } = this.#core.parts
    const node = nodeOf(section)
    return this.#window.send({
      node,
      bytes: options.deltaBytes,
      ask: () => requests.ask(node, method, body, timeoutMs)
    })
  }

  #request(section: SectionId, body: Recall, timeoutMs: number): Effect.Effect<ReadonlyArray<Snapshot>, unknown> {
    return Fiberless.flatMap(this.send(section, Method.recall, body, timeoutMs), (snapshots) => {
      this.#countResponse(section)
      return Exit.succeed(snapshots)
    })
  }

  #countResponse(section: SectionId): void {
    const counts = this.#responseCounts
    if (!counts.has(section)) {
      for (const other of counts.keys()) if (this.#core.parts.members.isGone(other)) counts.delete(other)
    }
    counts.set(section, (counts.get(section) ?? 0) + 1)
  }
}
