/**
 * Chooses the etcd cluster that a client uses, and checks that each response continues its history: the response must come
 * from that cluster, and its revision must not have gone back. An endpoint that lacks writes which another one has is
 * merely bad. The client chooses or changes its cluster only if most of the listed endpoints belong to the new one.
 */
import { Effect, Exit, Semaphore } from "effect"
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

/** The questions that can be put to an endpoint. */
export interface EndpointQueries {
  /** Returns its position, if it responds. Only a linearizable read needs the endpoint to have a leader. */
  readonly position: (endpoint: string, isLinearizable: boolean) => Effect.Effect<Position | undefined>
  /** Returns the client URLs of the members of its cluster, or none if it doesn't respond. */
  readonly memberUrls: (endpoint: string) => Effect.Effect<ReadonlyArray<string>>
}

type Survey = ReadonlyMap<string, Position>

export const MINORITY_ADVICE =
  "Start the other members, or make them reachable. After a restore to one member, list only that member"

export class EtcdHistory {
  readonly #endpoints: ReadonlyArray<string>
  readonly #ask: EndpointQueries
  readonly #surveyLock = Semaphore.makeUnsafe(1)
  #seen: Position | undefined
  /** The number of histories that this client has abandoned. */
  #lossCount = 0
  /** The verdict on each endpoint from the latest survey about it. Requests that have waited for that survey share it. */
  readonly #verdicts = new Map<string, Break>()

  constructor(endpoints: ReadonlyArray<string>, ask: EndpointQueries) {
    this.#endpoints = [...new Set(endpoints)]
    this.#ask = ask
  }

  /** Whether the endpoints may belong to different clusters, and the client has yet to choose one. */
  get isUndecided(): boolean {
    return this.#seen === undefined && this.#endpoints.length > 1
  }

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
      this.#seen = { cluster: seen.cluster || position.cluster, revision: Math.max(seen.revision, position.revision) }
      return true
    }
    return (position) => {
      if (position === undefined) return Exit.void
      if (lossCount === this.#lossCount && tryAccept(position)) return Exit.void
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

  /** Members that are electing a leader count too, since the survey doesn't need a linearizable read. */
  #choose(endpoint: string, position: Position): Effect.Effect<void, Break> {
    return Effect.gen({ self: this }, function* () {
      const isMain = position.cluster === "" ? () => true : yield* this.#majorityTestOf(endpoint, position)
      const mainIn = (survey: Survey): readonly [string, Position] | undefined =>
        isMain(survey) ? [endpoint, position] : [...survey].find(([, { cluster }]) => this.#isMost(survey, cluster))
      const main = mainIn(yield* this.#survey(endpoint, position, false, (survey) => mainIn(survey) !== undefined))
      if (main === undefined) return yield* Effect.fail(inMinority(""))
      this.#seen = main[1]
      if (main[1].cluster !== position.cluster) return yield* Effect.fail(strayFrom(main[0]))
    })
  }

  #judge(endpoint: string, position: Position, seen: Position): Effect.Effect<void, Break> {
    return Effect.gen({ self: this }, function* () {
      const holderIn = (survey: Survey): string | undefined =>
        [...survey].find(([, { cluster, revision }]) => cluster === seen.cluster && revision >= seen.revision)?.[0]
      const survey = yield* this.#survey(endpoint, position, true, (survey) => holderIn(survey) !== undefined)
      const holder = holderIn(survey)
      const isOtherCluster = position.cluster !== seen.cluster
      const lack = isOtherCluster
        ? "it belongs to another etcd cluster than before"
        : `its revision has gone back from ${seen.revision} to ${position.revision}`
      if (holder !== undefined) {
        return yield* Effect.fail<Break>(
          isOtherCluster ? strayFrom(holder) : { detail: `${lack}, unlike that of ${holder}`, kind: "behind" }
        )
      }
      const isMain = yield* this.#majorityTestOf(endpoint, position)
      if (!isMain(survey)) return yield* Effect.fail(inMinority(`${lack}, and `))
      this.#seen = position
      this.#lossCount++
      this.#verdicts.clear()
      return yield* Effect.fail<Break>({ detail: `etcd has lost writes: ${lack}`, kind: "loss" })
    })
  }

  /** Returns a test of whether most endpoints belong to the cluster of `endpoint`, by a survey or by its list of members. */
  #majorityTestOf(endpoint: string, { cluster }: Position): Effect.Effect<(survey: Survey) => boolean> {
    return Effect.map(
      this.#endpoints.length === 1 ? Effect.succeed([]) : this.#ask.memberUrls(endpoint),
      (memberUrls) => (survey) => this.#isMost(survey, cluster, memberUrls.map(hostOf))
    )
  }

  /** An endpoint's own response outweighs the list of members. */
  #isMost(survey: Survey, cluster: string, memberHosts: ReadonlyArray<string> = []): boolean {
    const belongs = (endpoint: string): boolean =>
      survey.has(endpoint) ? survey.get(endpoint)!.cluster === cluster : memberHosts.includes(hostOf(endpoint))
    return 2 * this.#endpoints.filter(belongs).length > this.#endpoints.length
  }

  /** Collects the positions of the other endpoints, until all have responded or failed, or `isDecided` holds. */
  #survey(
    endpoint: string,
    position: Position,
    isLinearizable: boolean,
    isDecided: (survey: Survey) => boolean
  ): Effect.Effect<Survey> {
    const survey = new Map([[endpoint, position]])
    if (isDecided(survey)) return Exit.succeed(survey)
    const ask = (other: string): Effect.Effect<void, "decided"> =>
      Effect.flatMap(this.#ask.position(other, isLinearizable), (found) => {
        if (found !== undefined) survey.set(other, found)
        return isDecided(survey) ? Effect.fail("decided" as const) : Effect.void
      })
    const others = this.#endpoints.filter((other) => other !== endpoint)
    return Effect.as(Effect.ignore(Effect.forEach(others, ask, { concurrency: "unbounded" })), survey)
  }
}

const hostOf = (url: string): string => URL.parse(url)?.host ?? url

const inMinority = (prefix: string): Break => ({
  detail: `${prefix}too few of the listed endpoints are known to belong to its etcd cluster. ${MINORITY_ADVICE}`,
  kind: "behind"
})

const strayFrom = (goodEndpoint: string): Break => ({
  detail:
    `it belongs to another etcd cluster than ${goodEndpoint}, which has the data. Remove the member, and add it again`,
  kind: "stray"
})
