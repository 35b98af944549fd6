/** Collects the status and history of processes from the nodes that know them. */
import { Effect, Exit } from "effect"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { Core } from "../../node/core.ts"
import { STORE_ADVICE } from "../../node/storeFailures.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { Method, type ReplyOf, type RequestKind } from "../../messaging/requests/table.ts"
import type { Child } from "../../Supervisor.ts"
import { inSlices, mapInSlices } from "../../util/pacing/timeSlicing.ts"

const REQUEST_TIMEOUT_MS = 1000
/**
 * The maximum number of nodes that are asked about a process. The process's own node is asked first, and then the
 * oldest nodes.
 */
const MAX_QUERIED_NODES = 16
/** A response lists at most this many processes that are not running. */
const MAX_LISTED_PROCESSES = 10_000
/**
 * A process's turn counts as blocked by the store if the store has failed within this time. While a commit waits for an
 * unavailable store, a failure is recorded at least this often.
 */
const STORE_FAILURE_WINDOW_MS = 10_000

const STATUSES: Readonly<Record<LocalProcess["status"], Child["status"]>> = {
  starting: "starting",
  prepared: "moving",
  running: "running",
  frozen: "moving",
  restarting: "restarting",
  passive: "passive",
  waking: "starting",
  closed: "moving"
}

/** The status of a process on this node, as `which` returns it. */
export const statusOf = ({ status }: Pick<LocalProcess, "status">): Child["status"] => STATUSES[status]

/** A node's report about one name. */
type ProcessReport = ReplyOf<typeof Method.testimony>

const EMPTY_REPORT: ProcessReport = { waiting: 0, status: undefined, accounts: [] }

/** Asks other nodes what they know about a process: its status, its mailbox and its history. */
export interface ProcessReportCollector {
  /** Requests the length of a process's mailbox. Returns `undefined` if the process's node doesn't respond. */
  readonly mailboxLength: (sworm: string, name: string, node: string) => Effect.Effect<number | undefined>
  /**
   * Combines the reports of several nodes about a process. `status` and `holdUp` (the reason why the process is
   * blocked) come from the report of the process's own node.
   */
  readonly collectReports: (
    sworm: string,
    name: string,
    holder: string | undefined
  ) => Effect.Effect<Omit<ProcessReport, "waiting">>
  /** Replaces the statuses from the registry with those that the processes' own nodes report. */
  readonly withReportedStatuses: (sworm: string, children: ReadonlyArray<Child>) => Effect.Effect<ReadonlyArray<Child>>
}

export const makeProcessReportCollector = ({ parts, reports }: Core): ProcessReportCollector => {
  const { directory, isVisitor, members, node, processes, requests } = parts

  const whyBlocked = (process: LocalProcess | undefined): string | undefined => {
    const failures = process?.snapshots?.isCommitting === true
      ? reports.storeFailures.within(STORE_FAILURE_WINDOW_MS)
      : []
    if (failures.length === 0) return undefined
    const texts = failures.map(({ text }) => text).join(". ")
    return `its turn waits for the store, and its other calls wait behind it: ${STORE_ADVICE}. ${texts}`
  }
  const reportOn = (sworm: string, name: string): ProcessReport => {
    const process = processes.get(sworm, name)
    return {
      waiting: process?.queued.length ?? 0,
      status: process === undefined ? undefined : statusOf(process),
      accounts: directory.history.of(sworm, name, node.section),
      holdUp: whyBlocked(process)
    }
  }
  const nonRunningProcesses = (sworm: string): Effect.Effect<ReplyOf<typeof Method.statuses>> => {
    const entries: Array<readonly [name: string, status: Child["status"]]> = []
    const addUnlessRunning = (process: LocalProcess): void => {
      const status = statusOf(process)
      if (status !== "running" && entries.length < MAX_LISTED_PROCESSES) entries.push([process.name, status])
    }
    return Effect.as(inSlices(processes.of(sworm), addUnlessRunning), entries)
  }
  requests.answer(Method.mailbox, ({ name, sworm }) => Exit.succeed(reportOn(sworm, name).waiting))
  requests.answer(Method.testimony, ({ name, sworm }) => Exit.succeed(reportOn(sworm, name)))
  requests.answer(Method.statuses, ({ sworm }) => nonRunningProcesses(sworm))

  const requestWithFallback = <Body, Reply, Else>(
    nodeId: string,
    kind: RequestKind<Body, Reply>,
    body: NoInfer<Body>,
    fallback: Else
  ): Effect.Effect<Reply | Else> =>
    Effect.orElseSucceed(requests.ask(nodeId, kind, body, REQUEST_TIMEOUT_MS), () => fallback)
  /**
   * The members that can be queried. The list is empty if the caller can't wait (`Effect.runSync`), or if this node is
   * a visitor, to which members don't respond.
   */
  const reachableMembers: Effect.Effect<ReadonlyArray<MemberRecord>> = Effect.withFiber(({ cache: { scheduler } }) =>
    Effect.succeed(
      isVisitor || scheduler.executionMode === "sync"
        ? []
        : members.view().present.filter(({ id, status }) => id !== node.id && status !== "suspect")
    )
  )

  return {
    mailboxLength: Effect.fnUntraced(function* (sworm, name, nodeId) {
      if (nodeId === node.id) return reportOn(sworm, name).waiting
      const isPresent = (yield* reachableMembers).some(({ id }) => id === nodeId)
      return isPresent ? yield* requestWithFallback(nodeId, Method.mailbox, { sworm, name }, undefined) : undefined
    }),
    collectReports: Effect.fnUntraced(function* (sworm, name, holder) {
      const queriedMembers = (yield* reachableMembers).toSorted((a, b) =>
        Number(b.id === holder) - Number(a.id === holder) || a.boot - b.boot
      )
        .slice(0, MAX_QUERIED_NODES)
      const queries = queriedMembers.map(({ id }) =>
        requestWithFallback(id, Method.testimony, { sworm, name }, EMPTY_REPORT)
      )
      const responses = yield* Effect.all(queries, { concurrency: "unbounded" })
      const ownReport = reportOn(sworm, name)
      const holderReport = holder === node.id
        ? ownReport
        : responses[queriedMembers.findIndex(({ id }) => id === holder)]
      const accounts = [ownReport, ...responses].flatMap(({ accounts }) => accounts)
      return { status: holderReport?.status, holdUp: holderReport?.holdUp, accounts }
    }),
    withReportedStatuses: Effect.fnUntraced(function* (sworm, children) {
      const nodes = new Set<string>()
      yield* inSlices(children, ({ ref }) => void nodes.add(ref.node))
      const holders = (yield* reachableMembers).filter(({ id }) => nodes.has(id))
      if (holders.length === 0) return children
      const statusesAt = ({ id }: MemberRecord) =>
        Effect.map(
          requestWithFallback(id, Method.statuses, { sworm }, []),
          (nonRunningProcesses) => [id, new Map(nonRunningProcesses)] as const
        )
      const byNode = new Map(yield* Effect.forEach(holders, statusesAt, { concurrency: MAX_QUERIED_NODES }))
      return yield* mapInSlices(children, (child) => {
        const status = byNode.get(child.ref.node)?.get(child.ref.name)
        return status === undefined || child.status !== "running" ? child : { ...child, status }
      })
    })
  }
}
