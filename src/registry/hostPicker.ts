/** Selects the node that starts a newly registered process, or explains why there is none. */
import { Effect, Exit } from "effect"
import type { NoResponse } from "../messaging/requests/requests.ts"
import { type BodyOf, Method } from "../messaging/requests/table.ts"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { whyNoHostIsDurable } from "../node/placement/durableHosts.ts"
import { QUICK_REQUEST_TIMEOUT_MS, RETRY } from "../node/retries.ts"
import { isCutOff } from "./registrarOf.ts"
import { requestWithCatchUp } from "./requestWithCatchUp.ts"

const NOWHERE = "nowhere" as const

export class HostPicker {
  readonly #core: Core

  constructor(core: Core) {
    this.#core = core
    core.parts.requests.answer(Method.home, (request) => {
      const hosted = core.parts.processes.hosted(request.sworm)
      return hosted === undefined || core.quorum.isWaiting(hosted)
        ? Exit.succeed({ isHost: false, target: undefined })
        : Exit.succeed({ isHost: true, target: this.#pick(hosted, request) })
    })
  }

  /** A host that is cut off from this node is picked only if the placement has no other choice. */
  #pick(hosted: Hosted, { caller, name, refused, type }: BodyOf<typeof Method.home>): string | undefined {
    const { nodeSelector, parts: { members } } = this.#core
    const cutOffIds = members.cutOff?.ids()
    const reachable = cutOffIds === undefined || cutOffIds.length === 0
      ? undefined
      : nodeSelector.target(hosted, name, type, caller, [...refused, ...cutOffIds])
    return (reachable ?? nodeSelector.target(hosted, name, type, caller, refused))?.id
  }

  /**
   * Returns the node that the placement picks, excluding the nodes that have rejected the start. A node that doesn't
   * host the sworm asks a host.
   */
  of(request: BodyOf<typeof Method.home>): Effect.Effect<string | typeof RETRY | undefined> {
    const { sworm } = request
    const { members, node, processes, requests } = this.#core.parts
    const hosted = processes.hosted(sworm)
    if (hosted !== undefined) {
      // The registration waits until the processes of a dead node have certainly stopped.
      if (this.#core.quorum.isWaiting(hosted)) return Effect.succeed(RETRY)
      return Effect.succeed(this.#pick(hosted, request))
    }
    const hosts = this.#core.hosts.of(sworm).filter(({ id }) => id !== node.id)
    const host = hosts.find(({ id }) => !isCutOff(members, id)) ?? hosts[0]
    if (host === undefined) {
      // When nodes start together, the first host may be a member that is still joining.
      const isAnyJoining = members.view().present.some(({ status, synced }) => status === "alive" && !synced)
      return Effect.succeed(isAnyJoining ? RETRY : undefined)
    }
    const requestHome = (): Effect.Effect<string, NoResponse | typeof RETRY | typeof NOWHERE> =>
      Effect.flatMap(
        requests.ask(host.id, Method.home, request, QUICK_REQUEST_TIMEOUT_MS),
        ({ isHost, target }) =>
          !isHost ? Effect.fail(RETRY) : target === undefined ? Effect.fail(NOWHERE) : Exit.succeed(target)
      )
    return Effect.catch(
      requestWithCatchUp(this.#core, host.id, requestHome, (error) => error === NOWHERE),
      (error) => Effect.succeed(error === NOWHERE ? undefined : RETRY)
    )
  }

  /** Returns why no node can start a process of this type now. */
  whyNoHost(sworm: string, name: string, type: string | undefined): string {
    const hostCount = this.#core.hosts.of(sworm).length
    const hosted = this.#core.parts.processes.hosted(sworm)
    const quorum = hosted?.placement.quorum ?? 0
    if (hostCount === 0) return `no node hosts "${sworm}" now`
    if (hosted !== undefined && hostCount >= quorum && !this.#core.quorum.holds(hosted)) {
      return `this side of the cluster may not run "${sworm}": too few of its nodes have answered lately`
    }
    if (hostCount < quorum) return `${hostCount} nodes host "${sworm}", its quorum is ${quorum}`
    if (type !== undefined && this.#core.hosts.of(sworm, type).length === 0) {
      return `none of the ${hostCount} nodes that host "${sworm}" has the process type "${type}"`
    }
    return whyNoHostIsDurable(this.#core.hosts, this.#core.parts.directory, sworm, name) ??
      `placement picks none of the ${hostCount} nodes that host it`
  }
}
