/**
 * The figures, grouped by the setup that they need. Each family runs as a program of its own, so that a failure or a
 * high load affects no other.
 */
import { existsSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { notify } from "./logs.ts"
import type { Figures } from "./measure.ts"
import type { Kind } from "./stored/databases.ts"

export interface Family {
  readonly name: string
  readonly ids: ReadonlyArray<string>
  /** A family that takes longer is ended. */
  readonly limitSeconds: number
  /** Takes long even with `--quick`, which therefore measures it on one runtime only. */
  readonly isLong?: boolean
  readonly load: () => Promise<Figures>
}

/** Figures of whole clusters, each node an operating-system process: modules of bench/cluster. */
const cluster = (module: string, name: string, ids: ReadonlyArray<string>, limitSeconds: number): Array<Family> => {
  const url = new URL(`cluster/${module}.ts`, import.meta.url)
  if (!existsSync(fileURLToPath(url))) return []
  const load = async (): Promise<Figures> => {
    const exported = await import(url.href) as Readonly<Record<string, Figures>>
    const figures = exported[name]
    if (figures === undefined) throw new Error(`${url.href} exports no ${name}`)
    return figures
  }
  return [{ name: `cluster.${module}`, ids, limitSeconds, isLong: true, load }]
}

/** Loads figures of a database. Those of PostgreSQL are left out without its programs. */
const loadOn = (kind: Kind, load: () => Promise<(kind: Kind) => Figures>) => async (): Promise<Figures> => {
  const { withPostgres } = await import("../test/adapters/postgres/servers.ts")
  if (kind === "sqlite" || withPostgres.isMet) return (await load())(kind)
  const reason = `The figures of PostgreSQL are left out: ${withPostgres.otherwise}`
  return () => Promise.resolve(notify(reason))
}

const storedCalls = (kind: Kind): Family => ({
  name: `stored.${kind}`,
  ids: ["call", "call.100", "hot", "first", "wake", "send"].map((name) => `stored.${kind}.${name}`),
  limitSeconds: 300,
  isLong: true,
  load: loadOn(kind, async () => (await import("./stored/calls.ts")).storedCallFigures)
})

const crowds = (kind: Kind): Family => ({
  name: `crowds.${kind}`,
  ids: [`stored.${kind}.timers`, `stored.${kind}.group`],
  limitSeconds: 1800,
  isLong: true,
  load: loadOn(kind, async () => (await import("./stored/crowds.ts")).crowdFigures)
})

const workflows = (kind: Kind): Family => ({
  name: `workflows.${kind}`,
  ids: ["workflow", "workflow.100", "workflow.long"].map((name) => `stored.${kind}.${name}`),
  limitSeconds: 600,
  isLong: true,
  load: loadOn(kind, async () => (await import("./stored/workflows.ts")).workflowFigures)
})

const behindHttp = ["", ".100", ".hot", ".append", ".latest", ".latest.100"].map((suffix) => `stored.http${suffix}`)

const distant = ["distant.first", "distant.wake"]

export const families: ReadonlyArray<Family> = [
  {
    name: "core",
    ids: ["start", "call", "failover", "handoff", "handoff.5000", "failover.unproved", "failover.postgres"].map((id) =>
      `core.${id}`
    ),
    limitSeconds: 600,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { coreFigures } = await import("./core/figures.ts")
      return () => coreFigures
    })
  },
  {
    name: "deployed",
    ids: ["deployed"],
    limitSeconds: 300,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { deployedFigures } = await import("./stored/deployed.ts")
      return () => deployedFigures
    })
  },
  storedCalls("sqlite"),
  storedCalls("postgres"),
  {
    name: "distant",
    ids: distant,
    limitSeconds: 300,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { distantFigures } = await import("./stored/distant.ts")
      return () => distantFigures
    })
  },
  {
    name: "stored.http",
    ids: behindHttp,
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./stored/http.ts")).storedHttpFigures
  },
  {
    name: "web",
    ids: ["web.websocket", "web.http"],
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./web.ts")).webFigures
  },
  {
    name: "entities",
    ids: ["entities.call.100", "entities.call", "entities.first"],
    limitSeconds: 300,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { entityFigures } = await import("./stored/entities.ts")
      return () => entityFigures
    })
  },
  {
    name: "wakes",
    ids: ["wakes", "wakes.slow"],
    limitSeconds: 300,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { wakeFigures } = await import("./stored/wakes.ts")
      return () => wakeFigures
    })
  },
  workflows("sqlite"),
  workflows("postgres"),
  {
    name: "inbox",
    ids: ["inbox.100", "inbox.first"],
    limitSeconds: 600,
    isLong: true,
    load: loadOn("postgres", async () => (await import("./stored/inboxes.ts")).inboxFigures)
  },
  crowds("sqlite"),
  crowds("postgres"),
  {
    name: "projection",
    ids: ["projection.call", "projection.backfill"],
    limitSeconds: 600,
    isLong: true,
    load: loadOn("postgres", async () => {
      const { projectionFigures } = await import("./stored/projections.ts")
      return () => projectionFigures
    })
  },
  {
    name: "local",
    ids: ["lookup.10k", "lookup.100k", "call.local", "call.local.100"],
    limitSeconds: 600,
    load: async () => (await import("./local.ts")).localFigures
  },
  {
    name: "starts",
    ids: ["start.local", "start.local.many", "start.slow", "exit.mass"],
    limitSeconds: 600,
    load: async () => (await import("./starts.ts")).startFigures
  },
  {
    name: "observability",
    ids: ["observability.overhead"],
    limitSeconds: 300,
    load: async () => (await import("./observability.ts")).observabilityFigures
  },
  {
    name: "remote",
    ids: ["call.remote", "call.remote.100", "call.remote.100.tls"],
    limitSeconds: 600,
    load: async () => (await import("./remote.ts")).remoteFigures
  },
  {
    name: "following",
    ids: ["follow.1000"],
    limitSeconds: 300,
    load: async () => (await import("./following.ts")).followingFigures
  },
  {
    name: "editing",
    ids: ["editing.session", "editing.large"],
    limitSeconds: 600,
    isLong: true,
    load: async () => (await import("./editing/figures.ts")).editingFigures
  },
  {
    name: "followerMemory",
    ids: ["events", "http", "websocket", "further"].map((kind) => `follow.heap.${kind}`),
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./followerMemory.ts")).followerMemoryFigures
  },
  {
    name: "rooms",
    ids: ["room.heap", "room.delivery", "room.burst", "room.signal"],
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./rooms/figures.ts")).roomFigures
  },
  {
    name: "audience",
    ids: ["room.audience"],
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./rooms/audience.ts")).audienceFigures
  },
  ...cluster("starting", "startFigures", ["start.cluster", "start.cluster.many", "start.cluster.seq", "visible"], 600),
  ...cluster("failover", "failoverFigures", ["failover.1k", "failover.10k"], 900),
  {
    name: "handoff",
    ids: ["handoff.leave10k", "handoff.leave10k.all", "handoff.join10k", "handoff.pause"],
    limitSeconds: 900,
    isLong: true,
    load: async () => (await import("./handoff.ts")).handoffFigures
  },
  ...cluster("splits", "splitFigures", ["heal", "blip"], 900),
  ...cluster("meeting", "meetingFigures", ["race", "boot"], 600),
  ...cluster("memory", "memoryFigures", ["memory.process", "memory.million"], 900),
  {
    name: "etcd",
    ids: ["etcd.register", "etcd.whereisCached", "etcd.failover"],
    limitSeconds: 600,
    isLong: true,
    load: async () => (await import("./etcd.ts")).etcdFigures
  },
  {
    name: "postgres",
    ids: ["postgres.register"],
    limitSeconds: 600,
    isLong: true,
    load: async () => (await import("./postgres.ts")).postgresFigures
  },
  {
    name: "import",
    ids: ["import"],
    limitSeconds: 300,
    isLong: true,
    load: async () => (await import("./importTime.ts")).importFigures
  },
  {
    name: "check",
    ids: ["check"],
    limitSeconds: 900,
    isLong: true,
    load: async () => (await import("./checkTime.ts")).checkFigures
  },
  ...cluster("rest", "restFigures", ["rest", "rest.50"], 1200)
]

/** The figure that a line belongs to: the one with the longest id that begins the line's. */
export const figureOf = (id: string): string =>
  families.flatMap(({ ids }) => ids).filter((one) => `${id}.`.startsWith(`${one}.`))
    .sort((one, other) => other.length - one.length)[0] ?? id

/** The figures of a run without `--all`, which has to end within five minutes on two cores, for each runtime. */
export const headlines: ReadonlyArray<string> = [
  "deployed",
  ...storedCalls("sqlite").ids,
  ...storedCalls("postgres").ids,
  ...distant,
  ...behindHttp,
  ...["web.websocket", "web.http"],
  ...["call.local", "call.remote.100", "failover.1k", "memory.million"]
]
