/**
 * Checks that each response continues the history that this client has seen: it must come from the same etcd cluster,
 * and its revision must not have gone back. If not, all endpoints are asked which history they have. An endpoint that
 * lacks writes which another one has is merely bad. The writes count as lost only if most endpoints say that they lack them.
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
  if (!isRecord(header)) return undefined
  return { cluster: String(header["cluster_id"] ?? ""), revision: Number(header["revision"]) || 0 }
}

/** Why a response can't be used. */
export interface Break {
  readonly detail: string
  /** Whether the endpoint belongs to another cluster than this client uses, so that a write there had no effect. */
  readonly isElsewhere: boolean
}

type Survey = ReadonlyMap<string, Position>

export class History {
  readonly #endpoints: ReadonlyArray<string>
  readonly #askPosition: (endpoint: string) => Effect.Effect<Position | undefined>
  readonly #surveyLock = Semaphore.makeUnsafe(1)
  #seen: Position | undefined
  #nextLoss = Deferred.makeUnsafe<string>()
  /** The number of histories that this client has abandoned. */
  #lossCount = 0

  constructor(
    endpoints: ReadonlyArray<string>,
    askPosition: (endpoint: string) => Effect.Effect<Position | undefined>
  ) {
    this.#endpoints = [...new Set(endpoints)]
    this.#askPosition = askPosition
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
      if (seen?.cluster !== position.cluster || position.revision < minRevision) return false
      if (position.revision > seen.revision) this.#seen = position
      return true
    }
    return (position) => {
      if (position === undefined || (lossCount === this.#lossCount && tryAccept(position))) return Exit.void
      return this.#surveyLock.withPermits(1)(Effect.suspend(() => {
        if (lossCount !== this.#lossCount) return Effect.fail({ detail: "etcd has lost writes", isElsewhere: false })
        if (tryAccept(position)) return Exit.void
        const seen = this.#seen
        return seen === undefined ? this.#choose(endpoint, position) : this.#judge(endpoint, position, seen)
      }))
    }
  }

  /** Accepts the first cluster that responds, unless more endpoints, or as many with more writes, belong to another one. */
  #choose(endpoint: string, position: Position): Effect.Effect<void, Break> {
    const isDecided = (survey: Survey): boolean => position.cluster === "" || this.#isMajority(survey, position.cluster)
    return Effect.flatMap(this.#survey(endpoint, position, isDecided), (survey) => {
      const sizeOf = ({ cluster }: Position): number => countIn(survey, cluster)
      const [chosenEndpoint, chosen] = [...survey]
        .toSorted(([, a], [, b]) => sizeOf(b) - sizeOf(a) || b.revision - a.revision)[0]!
      const isChosen = chosen.cluster === position.cluster
      this.#seen = isChosen ? position : chosen
      return isChosen ? Exit.void : Effect.fail(otherCluster(chosenEndpoint))
    })
  }

  #judge(endpoint: string, position: Position, seen: Position): Effect.Effect<void, Break> {
    const holderIn = (survey: Survey): string | undefined =>
      [...survey].find(([, { cluster, revision }]) => cluster === seen.cluster && revision >= seen.revision)?.[0]
    return Effect.flatMap(this.#survey(endpoint, position, (survey) => holderIn(survey) !== undefined), (survey) => {
      const holder = holderIn(survey)
      const isElsewhere = position.cluster !== seen.cluster
      const lack = isElsewhere
        ? "it belongs to another etcd cluster than before"
        : `its revision has gone back from ${seen.revision} to ${position.revision}`
      if (holder !== undefined) {
        return Effect.fail(
          isElsewhere ? otherCluster(holder) : { detail: `${lack}, unlike that of ${holder}`, isElsewhere }
        )
      }
      if (!this.#isMajority(survey, position.cluster)) {
        const detail = `${lack}, and the other endpoints may still have the writes. Start most of the listed members`
        return Effect.fail({ detail, isElsewhere })
      }
      const detail = `etcd has lost writes, as after a restore from a snapshot or a start without its data: ${lack}`
      const loss = this.#nextLoss
      this.#seen = position
      this.#lossCount++
      this.#nextLoss = Deferred.makeUnsafe()
      return Effect.andThen(Deferred.succeed(loss, detail), Effect.fail({ detail, isElsewhere: false }))
    })
  }

  #isMajority(survey: Survey, cluster: string): boolean {
    return 2 * countIn(survey, cluster) > this.#endpoints.length
  }

  /** Collects the positions of the other endpoints, until all have responded or failed, or `isDecided` holds. */
  #survey(endpoint: string, position: Position, isDecided: (survey: Survey) => boolean): Effect.Effect<Survey> {
    const survey = new Map([[endpoint, position]])
    const others = this.#endpoints.filter((other) => other !== endpoint)
    if (others.length === 0 || isDecided(survey)) return Exit.succeed(survey)
    const ask = (other: string): Effect.Effect<void, "decided"> =>
      Effect.flatMap(this.#askPosition(other), (found) => {
        if (found !== undefined) survey.set(other, found)
        return isDecided(survey) ? Effect.fail("decided" as const) : Effect.void
      })
    return Effect.as(Effect.ignore(Effect.forEach(others, ask, { concurrency: "unbounded" })), survey)
  }
}

const countIn = (survey: Survey, cluster: string): number =>
  [...survey.values()].filter((position) => position.cluster === cluster).length

const otherCluster = (goodEndpoint: string): Break => ({
  detail:
    `it belongs to another etcd cluster than ${goodEndpoint}, which has the data. Remove the member, and add it again`,
  isElsewhere: true
})
