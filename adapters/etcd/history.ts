/**
 * Checks that each response continues the history that this client has seen: it must come from the same etcd cluster,
 * and its revision must not have gone back. If not, all endpoints are asked which history they have. An endpoint that
 * lacks writes which another one has is merely bad. The writes count as lost if most endpoints say that they lack them,
 * or if no member of the earlier cluster has responded for a while.
 */
import { Deferred, Effect, Exit, Semaphore } from "effect"
import { isRecord } from "../internal/httpClient/responseBody.ts"

/** The position in the history of an etcd cluster, from the header of a response. */
export interface Position {
  /** The cluster's id, which is empty if the server doesn't send one. */
  readonly cluster: string
  readonly revision: number
}

export const positionOf = (response: unknown): Position | undefined => {
  const message = isRecord(response) && isRecord(response["result"]) ? response["result"] : response
  const header = isRecord(message) ? message["header"] : undefined
  const revision = isRecord(header) ? Number(header["revision"]) : 0
  return isRecord(header) && revision > 0 ? { cluster: String(header["cluster_id"] ?? ""), revision } : undefined
}

/** Why a response can't be used. */
export interface Break {
  readonly detail: string
  /**
   * A `"stray"` endpoint belongs to another cluster than the one with the data, so a write there had no effect. After a
   * `"loss"`, the client uses etcd as it is.
   */
  readonly kind: "stray" | "behind" | "loss"
}

/** Returns the position of an endpoint, if it responds. Only a linearizable read needs the endpoint to have a leader. */
type AskPosition = (endpoint: string, isLinearizable: boolean) => Effect.Effect<Position | undefined>

type Survey = ReadonlyMap<string, Position>

/** The interval at which a choice of a cluster without a majority of the endpoints is checked again. */
const RECHECK_MS = 5000
/** How long the earlier cluster must be absent before the client uses a minority of the endpoints, as a new client would. */
const ABSENCE_MS = 20_000
/** How long a new client waits for other endpoints before it uses one that has data. */
const CHOICE_TIMEOUT_MS = 500
/** The revision of an empty cluster after this client's first write. */
const MAX_EMPTY_REVISION = 2

export class EtcdHistory {
  readonly #endpoints: ReadonlyArray<string>
  readonly #askPosition: AskPosition
  readonly #nowMs: () => number
  readonly #surveyLock = Semaphore.makeUnsafe(1)
  #seen: Position | undefined
  #nextLoss = Deferred.makeUnsafe<string>()
  /** The number of histories that this client has abandoned. */
  #lossCount = 0
  /** The verdict on each endpoint from the latest survey about it. Requests that have waited for that survey share it. */
  readonly #verdicts = new Map<string, Break>()
  /** When the choice of the cluster is checked again, if too few endpoints have confirmed it. */
  #recheckAtMs = Infinity
  /** Since when only endpoints that lack writes have responded. */
  #absentSinceMs: number | undefined

  constructor(
    endpoints: ReadonlyArray<string>,
    askPosition: AskPosition,
    nowMs: () => number
  ) {
    this.#endpoints = [...new Set(endpoints)]
    this.#askPosition = askPosition
    this.#nowMs = nowMs
  }

  /** Completes with a description when etcd is next found to have lost writes. */
  readonly nextLoss: Effect.Effect<string> = Effect.suspend(() => Deferred.await(this.#nextLoss))

  /**
   * Call this before a request is sent, and the returned function with the position of its response. Only the revision of a
   * linearizable request proves anything, since a member that lags reports its own revision for other requests.
   */
  expect(endpoint: string, isLinearizable: boolean): (position: Position | undefined) => Effect.Effect<void, Break> {
    const [minRevision, lossCount] = [isLinearizable ? this.#seen?.revision ?? 0 : 0, this.#lossCount]
    const tryAccept = (position: Position): boolean => {
      const seen = this.#seen
      if (seen === undefined || position.revision < minRevision) return false
      // A proxy may omit the cluster's id from some responses, which is no sign of another cluster.
      if (seen.cluster !== position.cluster && seen.cluster !== "" && position.cluster !== "") return false
      if (isLinearizable) this.#absentSinceMs = undefined
      this.#seen = { cluster: seen.cluster || position.cluster, revision: Math.max(seen.revision, position.revision) }
      return true
    }
    return (position) => {
      if (position === undefined) return Exit.void
      if (lossCount === this.#lossCount && tryAccept(position)) return this.#recheckIfDue(endpoint, position)
      const earlierVerdict = this.#verdicts.get(endpoint)
      return this.#surveyLock.withPermits(1)(Effect.suspend((): Effect.Effect<void, Break> => {
        if (lossCount !== this.#lossCount) return Effect.fail({ detail: "etcd has lost writes", kind: "loss" })
        if (tryAccept(position)) return Exit.void
        const [seen, verdict] = [this.#seen, this.#verdicts.get(endpoint)]
        if (verdict !== undefined && verdict !== earlierVerdict) return Effect.fail(verdict)
        return Effect.tapError(
          seen === undefined ? this.#choose(endpoint, position) : this.#judge(endpoint, position, seen),
          (broken) => Effect.sync(() => this.#verdicts.set(endpoint, broken))
        )
      }))
    }
  }

  /**
   * Returns the cluster to which most responding endpoints belong, or the one with the most writes in a tie. The choice is
   * checked again later if silent endpoints could change it. Members that are electing a leader count too.
   */
  #findMainCluster(endpoint: string, position: Position): Effect.Effect<readonly [string, Position]> {
    const isDecided = (survey: Survey): boolean => position.cluster === "" || this.#isMajority(survey, position.cluster)
    // An empty endpoint may have restarted as a cluster of its own, so slow endpoints get their full timeout.
    const limitMs = this.#seen === undefined && position.revision > MAX_EMPTY_REVISION ? CHOICE_TIMEOUT_MS : Infinity
    return Effect.map(this.#survey(endpoint, position, false, isDecided, limitMs), (survey) => {
      const sizeOf = ({ cluster }: Position): number => countIn(survey, cluster)
      const main = [...survey].toSorted(([, a], [, b]) => sizeOf(b) - sizeOf(a) || b.revision - a.revision)[0]!
      const isFinal = isDecided(survey) || this.#isMajority(survey, main[1].cluster) ||
        survey.size === this.#endpoints.length
      this.#recheckAtMs = isFinal ? Infinity : this.#nowMs() + RECHECK_MS
      return main
    })
  }

  #choose(endpoint: string, position: Position): Effect.Effect<void, Break> {
    return Effect.flatMap(this.#findMainCluster(endpoint, position), ([mainEndpoint, main]) => {
      const isMain = main.cluster === position.cluster
      this.#seen = isMain ? position : main
      return isMain ? Exit.void : Effect.fail(strayFrom(mainEndpoint))
    })
  }

  /** Checks in the background whether this client has chosen a stray member while the real cluster was unreachable. */
  #recheckIfDue(endpoint: string, position: Position): Effect.Effect<void> {
    if (this.#recheckAtMs === Infinity || this.#nowMs() < this.#recheckAtMs) return Exit.void
    this.#recheckAtMs = Infinity
    const recheck = Effect.flatMap(
      this.#findMainCluster(endpoint, position),
      ([mainEndpoint, main]) =>
        main.cluster === position.cluster || this.#seen?.cluster !== position.cluster ? Effect.void : this.#startOver(
          main,
          `etcd has lost the writes to ${endpoint}, which belongs to another etcd cluster than ${mainEndpoint}`
        )
    )
    return Effect.asVoid(Effect.forkDetach(recheck))
  }

  #judge(endpoint: string, position: Position, seen: Position): Effect.Effect<void, Break> {
    const holderIn = (survey: Survey): string | undefined =>
      [...survey].find(([, { cluster, revision }]) => cluster === seen.cluster && revision >= seen.revision)?.[0]
    return Effect.flatMap(
      this.#survey(endpoint, position, true, (survey) => holderIn(survey) !== undefined),
      (survey) => {
        const holder = holderIn(survey)
        const isOtherCluster = position.cluster !== seen.cluster
        const lack = isOtherCluster
          ? "it belongs to another etcd cluster than before"
          : `its revision has gone back from ${seen.revision} to ${position.revision}`
        const behind = (detail: string): Effect.Effect<never, Break> => Effect.fail({ detail, kind: "behind" })
        if (holder !== undefined) {
          return isOtherCluster ? Effect.fail(strayFrom(holder)) : behind(`${lack}, unlike that of ${holder}`)
        }
        const detail = `etcd has lost writes, as after a restore from a snapshot or a start without its data: ${lack}`
        const lose = () =>
          Effect.andThen(this.#startOver(position, detail), Effect.fail<Break>({ detail, kind: "loss" }))
        if (this.#isMajority(survey, position.cluster)) return lose()
        return Effect.flatMap(this.#hasStayedAbsent(endpoint, position, seen), (isAbsent) => {
          if (!isAbsent) {
            return behind(
              `${lack}, and the other endpoints may still have the writes. Start most of the listed members`
            )
          }
          this.#recheckAtMs = this.#nowMs() + RECHECK_MS
          return lose()
        })
      }
    )
  }

  /**
   * Whether all endpoints that may have the writes have been absent for `ABSENCE_MS`, as after a restore to a single member.
   * A member without a leader is not absent.
   */
  #hasStayedAbsent(endpoint: string, position: Position, seen: Position): Effect.Effect<boolean> {
    const mayHaveWrites = ({ cluster, revision }: Position): boolean =>
      cluster === seen.cluster && (cluster !== position.cluster || revision > position.revision)
    return Effect.map(this.#survey(endpoint, position, false, () => false), (survey) => {
      const nowMs = this.#nowMs()
      this.#absentSinceMs = [...survey.values()].some(mayHaveWrites) ? undefined : this.#absentSinceMs ?? nowMs
      return nowMs - (this.#absentSinceMs ?? nowMs) >= ABSENCE_MS
    })
  }

  #startOver(position: Position, detail: string): Effect.Effect<void> {
    const loss = this.#nextLoss
    this.#seen = position
    this.#lossCount++
    this.#absentSinceMs = undefined
    this.#verdicts.clear()
    this.#nextLoss = Deferred.makeUnsafe()
    return Effect.asVoid(Deferred.succeed(loss, detail))
  }

  #isMajority(survey: Survey, cluster: string): boolean {
    return 2 * countIn(survey, cluster) > this.#endpoints.length
  }

  /** Collects the positions of the other endpoints, until all have responded or failed, `isDecided` holds, or `limitMs` has passed. */
  #survey(
    endpoint: string,
    position: Position,
    isLinearizable: boolean,
    isDecided: (survey: Survey) => boolean,
    limitMs = Infinity
  ): Effect.Effect<Survey> {
    const survey = new Map([[endpoint, position]])
    const others = this.#endpoints.filter((other) => other !== endpoint)
    if (others.length === 0 || isDecided(survey)) return Exit.succeed(survey)
    const ask = (other: string): Effect.Effect<void, "decided"> =>
      Effect.flatMap(this.#askPosition(other, isLinearizable), (found) => {
        if (found !== undefined) survey.set(other, found)
        return isDecided(survey) ? Effect.fail("decided" as const) : Effect.void
      })
    return Effect.as(
      Effect.ignore(Effect.timeout(Effect.forEach(others, ask, { concurrency: "unbounded" }), limitMs)),
      survey
    )
  }
}

const countIn = (survey: Survey, cluster: string): number =>
  [...survey.values()].filter((position) => position.cluster === cluster).length

const strayFrom = (goodEndpoint: string): Break => ({
  detail:
    `it belongs to another etcd cluster than ${goodEndpoint}, which has the data. Remove the member, and add it again`,
  kind: "stray"
})
