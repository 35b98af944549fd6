/** Status and history of processes, collected from the nodes that know them. */
import { Effect, Exit } from "effect"
import type { MemberRecord } from "../../protocol/rules/members.ts"
import type { Core } from "../../node/core.ts"
import { STORE_ADVICE } from "../../node/storeFailures.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { Method, type ReplyOf, type RequestKind } from "../../messaging/requests/table.ts"
import type { Child } from "../../Supervisor.ts"

const ASK_MS = 1000
/** Limit of nodes that are asked: the holder of a name, and the longest-running ones. */
const MAX_ASKED = 16
/** Limit of processes in a response that are not running. */
const MAX_NAMED = 10_000
/** A commit that waits for a store fails again within this time. */
const STORE_FAILS_MS = 10_000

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
export const statusOf = ({ status }: LocalProcess): Child["status"] => STATUSES[status]

/** A node's report about one name. */
type Testimony = ReplyOf<typeof Method.testimony>

const SILENT: Testimony = { waiting: 0, status: undefined, accounts: [] }

export interface Witnesses {
  /** Requests the length of a process's mailbox; `undefined` if its node does not answer. */
  readonly waiting: (sworm: string, name: string, node: string) => Effect.Effect<number | undefined>
  /** Combines the reports about a name; `status` and `holdUp` are the holder's. */
  readonly ask: (sworm: string, name: string, holder: string | undefined) => Effect.Effect<Omit<Testimony, "waiting">>
  /** Replaces registry data about processes on other nodes by their own reports. */
  readonly correct: (sworm: string, children: ReadonlyArray<Child>) => Effect.Effect<ReadonlyArray<Child>>
}

export const makeWitnesses = ({ parts, reports }: Core): Witnesses => {
  const { directory, isVisitor, members, node, processes, requests } = parts

  const holdUpOf = (process: LocalProcess | undefined): string | undefined => {
    const failures = process?.snapshots?.isCommitting === true ? reports.storeFailures.within(STORE_FAILS_MS) : []
    if (failures.length === 0) return undefined
    const texts = failures.map(({ text }) => text).join(". ")
    return `its turn waits for the store, and its other calls wait behind it: ${STORE_ADVICE}. ${texts}`
  }
  const testify = (sworm: string, name: string): Testimony => {
    const process = processes.get(sworm, name)
    return {
      waiting: process?.queued.length ?? 0,
      status: process === undefined ? undefined : statusOf(process),
      accounts: directory.history.of(sworm, name, node.section),
      holdUp: holdUpOf(process)
    }
  }
  const idle = (sworm: string): ReadonlyArray<readonly [name: string, status: Child["status"]]> => {
    const found: Array<readonly [string, Child["status"]]> = []
    for (const process of processes.of(sworm)) {
      const status = statusOf(process)
      if (status !== "running" && found.push([process.name, status]) === MAX_NAMED) break
    }
    return found
  }
  requests.answer(Method.mailbox, ({ name, sworm }) => Exit.succeed(testify(sworm, name).waiting))
  requests.answer(Method.testimony, ({ name, sworm }) => Exit.succeed(testify(sworm, name)))
  requests.answer(Method.statuses, ({ sworm }) => Exit.succeed(idle(sworm)))

  const questioned = <Body, Reply, Else>(
    of: string,
    kind: RequestKind<Body, Reply>,
    body: NoInfer<Body>,
    otherwise: Else
  ): Effect.Effect<Reply | Else> => Effect.orElseSucceed(requests.ask(of, kind, body, ASK_MS), () => otherwise)
  /** Returns no nodes if the caller can't wait (`Effect.runSync`), or is a visitor, which members do not answer. */
  const others: Effect.Effect<ReadonlyArray<MemberRecord>> = Effect.withFiber(({ cache: { scheduler } }) =>
    Effect.succeed(
      isVisitor || scheduler.executionMode === "sync"
        ? []
        : members.view().present.filter(({ id, status }) => id !== node.id && status !== "suspect")
    )
  )

  return {
    waiting: Effect.fnUntraced(function* (sworm, name, of) {
      if (of === node.id) return testify(sworm, name).waiting
      const isPresent = (yield* others).some(({ id }) => id === of)
      return isPresent ? yield* questioned(of, Method.mailbox, { sworm, name }, undefined) : undefined
    }),
    ask: Effect.fnUntraced(function* (sworm, name, holder) {
      const few = (yield* others).toSorted((a, b) =>
        Number(b.id === holder) - Number(a.id === holder) || a.boot - b.boot
      )
        .slice(0, MAX_ASKED)
      const asked = few.map(({ id }) => questioned(id, Method.testimony, { sworm, name }, SILENT))
      const answers = yield* Effect.all(asked, { concurrency: "unbounded" })
      const own = testify(sworm, name)
      const ofHolder = holder === node.id ? own : answers[few.findIndex(({ id }) => id === holder)]
      const accounts = [own, ...answers].flatMap(({ accounts }) => accounts)
      return { status: ofHolder?.status, holdUp: ofHolder?.holdUp, accounts }
    }),
    correct: Effect.fnUntraced(function* (sworm, children) {
      const nodes = new Set(children.map(({ ref }) => ref.node))
      const holders = (yield* others).filter(({ id }) => nodes.has(id))
      if (holders.length === 0) return children
      const idleAt = ({ id }: MemberRecord) =>
        Effect.map(questioned(id, Method.statuses, { sworm }, []), (idle) => [id, new Map(idle)] as const)
      const byNode = new Map(yield* Effect.forEach(holders, idleAt, { concurrency: MAX_ASKED }))
      return children.map((child) => {
        const status = byNode.get(child.ref.node)?.get(child.ref.name)
        return status === undefined || child.status !== "running" ? child : { ...child, status }
      })
    })
  }
}
