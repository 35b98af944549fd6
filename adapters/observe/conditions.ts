/**
 * The list of conditions: what can be wrong with a cluster and needs an operator. The log, `sworm status`, `sworm doctor`, the
 * dashboard and the metrics all show the result of `conditionsOf`. Each condition has an alert and a row in docs/api/conditions.md.
 */
import { CUT_OFF_ADVICE, LOST_QUORUM_ADVICE } from "../../src/protocol/rules/lostQuorum.ts"
import { SHARED_TABLE_ADVICE, UNKNOWN_ROWS_ADVICE } from "../../src/durable/projections/rules.ts"
import { type Conditions as NodeReports, STORE_ADVICE } from "../../src/services/inspection/conditions.ts"
import type { Obstacle, ObstacleKind } from "../../src/services/inspection/problems.ts"
import type { Finding } from "./doctorFinding.ts"

/** The kinds of problems that this adapter detects itself. */
type ObservedKind = "failing calls" | "stuck execution" | "dead letter" | "failing message" | "late message"

interface ConditionRule {
  /** The subject of the condition's findings. `sworm status` shows only findings with one of these two subjects. */
  readonly of: "store" | "processes"
  readonly isCritical?: true
  /** The kinds of obstacles that nodes report for this condition, with the advice for each kind. */
  readonly advice: Readonly<Partial<Record<ObstacleKind | ObservedKind, string>>>
}

/**
 * The names of all conditions. Causes precede their effects, because the dashboard's health line shows the first
 * condition that holds.
 */
export const CONDITIONS = [
  "StoreFails",
  "LeaseLost",
  "QuorumLost",
  "StateUnreachable",
  "StoreOverloaded",
  "WritesLost",
  "StateUnreadable",
  "ProcessesPause",
  "Quarantine",
  "StartsFail",
  "TimersFail",
  "SendsWait",
  "InboxLags",
  "DeadLetters",
  "ExecutionsStuck",
  "ProjectionLags",
  "UnknownRows",
  "CallsFail"
] as const

export type ConditionName = typeof CONDITIONS[number]

const rules: Readonly<Record<ConditionName, ConditionRule>> = {
  StoreFails: { of: "store", isCritical: true, advice: { snapshots: STORE_ADVICE, names: STORE_ADVICE } },
  LeaseLost: {
    of: "store",
    isCritical: true,
    advice: { "lost lease": "make sure that the store runs, and that the node reaches it. The node returns by itself" }
  },
  QuorumLost: { of: "processes", isCritical: true, advice: LOST_QUORUM_ADVICE },
  StateUnreachable: { of: "processes", isCritical: true, advice: { "unreachable state": CUT_OFF_ADVICE } },
  StoreOverloaded: {
    of: "store",
    advice: {
      "overloaded store":
        "look for locks; otherwise give the database or its link more capacity, or store less with each call"
    }
  },
  WritesLost: {
    of: "store",
    advice: {
      rollback: "repeat what these processes had acknowledged since then, and replicate the database synchronously"
    }
  },
  StateUnreadable: {
    of: "processes",
    advice: {
      "unreadable state":
        "run a program that can read it; sworm explain says what doesn't fit. A reset of the name deletes the state"
    }
  },
  ProcessesPause: {
    of: "processes",
    advice: { pause: "correct the cause, which sworm explain shows; sworm restart ends the pause" }
  },
  Quarantine: {
    of: "processes",
    advice: {
      quarantine:
        "it keeps its data, and is tried again after a growing pause. Correct the cause; then sworm restart " +
        "resumes it, or sworm end deletes it. If the cause is a send or an inbox message, use sworm return instead " +
        "of sworm end, since that message can create the process again"
    }
  },
  StartsFail: {
    of: "processes",
    advice: {
      "failing starts": "that node is not ready: roll its deploy back, or give it what its processes need",
      "waiting name": "correct the cause, which sworm explain shows; the process then starts automatically"
    }
  },
  TimersFail: {
    of: "processes",
    advice: {
      "crashed timer": "correct the cause, which sworm explain shows; then sworm restart fires the timer again",
      "unreadable timer": "run a program that has its message, with a payload that fits",
      "hanging timer": "give the handler a timeout, or move its work into run",
      "spent timer": "let its handler retry or handle the failure, since no caller gets it",
      "skipping timer": "correct the clocks, and then let the process cancel the timer and set it again",
      "overdue name": "remove the cause; the process then wakes automatically, and its timers fire"
    }
  },
  SendsWait: {
    of: "processes",
    advice: {
      "pending send": "no send is lost. Remove the cause: bring the receiver or the store back, upgrade its node or " +
        "sworm move it, or run a program that can handle the send. sworm explain lists the sends of a process"
    }
  },
  InboxLags: {
    of: "processes",
    advice: {
      "failing message": "the log has the error. Fix it or roll the deploy back, and the messages arrive automatically",
      "late message": "no message is lost. Remove other conditions first; sworm top shows slow handlers"
    }
  },
  DeadLetters: {
    of: "processes",
    advice: { "dead letter": "sworm inboxes NAME lists them. Remove the cause, then use sworm retry or sworm discard" }
  },
  ExecutionsStuck: {
    of: "processes",
    advice: {
      "stuck execution":
        "sworm workflows NAME --status Stuck lists them. Remove the cause, then use sworm resume or sworm interrupt"
    }
  },
  ProjectionLags: {
    of: "processes",
    advice: {
      "lagging projection": "no change is lost. The hosts' logs say why the table fails. " +
        "Also check that all hosts declare the projection, and have Projection.layer"
    }
  },
  UnknownRows: {
    of: "processes",
    advice: { "unknown rows": UNKNOWN_ROWS_ADVICE, "shared table": SHARED_TABLE_ADVICE }
  },
  CallsFail: {
    of: "processes",
    advice: {
      "failing calls": "remove other conditions first. sworm events shows crashes, and sworm top slow handlers"
    }
  }
}

/**
 * The kinds of problems for which every node reports the same cases. Adding up the nodes' counts would overcount these
 * kinds.
 */
const CLUSTER_WIDE_KINDS: ReadonlyArray<string> = [
  "unreachable state",
  "unreadable state",
  "waiting name",
  ...Object.keys(LOST_QUORUM_ADVICE)
]

/** The current obstacles that one node reports, such as a failing store or a quarantined process. */
export interface NodeObstacles {
  readonly node: string
  readonly obstacles: ReadonlyArray<Obstacle>
}

/** A finding which reports that the cluster currently has a condition. */
export interface ConditionFinding extends Finding {
  readonly condition: ConditionName
  readonly advice: string
}

/** Formats node ids as a comma-separated list in quotes. */
export const quoteNodes = (nodes: ReadonlyArray<string>): string => nodes.map((node) => `"${node}"`).join(", ")

/** Extracts the current obstacles from each node's report. The list is empty for a node that hasn't responded. */
export const obstaclesInReports = (reports: NodeReports): ReadonlyArray<NodeObstacles> =>
  reports.map((report) => ({ node: report.node, obstacles: "error" in report ? [] : report.problems?.obstacles ?? [] }))

/** Whether the node reports that its store fails. */
export const hasFailingStore = ({ obstacles }: NodeObstacles): boolean =>
  obstacles.some(({ kind }) => Object.hasOwn(rules.StoreFails.advice, kind))

/**
 * Describes the first of several reported problems of one kind. The text adds the affected nodes if the problem
 * concerns a store, and otherwise the number of similar cases.
 */
const summaryOf = (
  { of }: ConditionRule,
  obstaclesOfKind: ReadonlyArray<Obstacle & { readonly node: string }>
): string => {
  const { kind, text } = obstaclesOfKind[0]!
  if (of === "store") {
    return `${text} (seen on ${quoteNodes(obstaclesOfKind.map(({ node }) => node))} in the last minute)`
  }
  const counts = obstaclesOfKind.map(({ count }) => count)
  const otherCases =
    (CLUSTER_WIDE_KINDS.includes(kind) ? Math.max(...counts) : counts.reduce((sum, count) => sum + count)) - 1
  return otherCases === 0 ? text : `${text} (and ${otherCases} more like this)`
}

/**
 * Returns one finding for each kind of obstacle that the nodes report, regardless of how many nodes and processes are
 * affected.
 */
export const conditionsOf = (nodes: ReadonlyArray<NodeObstacles>): ReadonlyArray<ConditionFinding> => {
  const allObstacles = nodes.flatMap(({ node, obstacles }) => obstacles.map((obstacle) => ({ ...obstacle, node })))
  return CONDITIONS.flatMap((condition) => {
    const rule = rules[condition]
    const { isCritical, of } = rule
    return Object.entries(rule.advice).flatMap(([kind, advice]) => {
      const obstaclesOfKind = allObstacles.filter((obstacle) => obstacle.kind === kind)
      if (obstaclesOfKind.length === 0) return []
      return {
        condition,
        of,
        isWell: false,
        ...isCritical && { isCritical },
        text: summaryOf(rule, obstaclesOfKind),
        advice
      }
    })
  })
}
