// Nightly only.
// A process without a snapshot for each call begins a new lineage when it restarts, or moves without its state. Its queued calls
// continue, although their callers have addressed the earlier lineage.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { die, inOrder, MINUTE_MS, NAME, note, openDiaries, type Program, sleep } from "../process/lifecycle/diaries.ts"

/** Opens a process on "a" whose handler of `Work` outlasts several retries of its call. */
const openSlowWorker = async (program: Program) => {
  const counts = { begun: 0, stops: 0 }
  const count = (what: keyof typeof counts) => () => Effect.sync(() => counts[what]++)
  const work = inOrder(count("begun"), sleep(6000), note("done"))
  const stop = inOrder(count("stops"), sleep(2000))
  const diaries = await openDiaries({ nodes: ["a", "b"], work, stop, ...program })
  await diaries.cluster.until("b knows the process", () => diaries.cluster.whereis("b", NAME) === "a")
  const callWork = () => diaries.begin(({ client }) => client.Work(), "b")
  return { ...diaries, callWork, counts }
}

describe.each<[string, Program]>([
  ["on gossip without snapshots", { backend: "gossip", durable: false, snapshot: false }],
  ["on a strict backend with periodic snapshots", { backend: "strict", durable: false, snapshot: { every: MINUTE_MS } }]
])("a slow call from another node (%s)", (_, program) => {
  const openCrashing = async () => {
    const worker = await openSlowWorker({ ...program, inner: inOrder(sleep(1000), die) })
    worker.begin(({ client }) => client.Inner(), "a")
    return worker
  }

  it("gets its response if it was queued when the process crashed", async () => {
    const { callWork, counts, outcome } = await openCrashing()
    expect(await outcome(callWork())).toBe("done")
    expect(counts).toEqual({ begun: 1, stops: 1 })
  })

  it("gets its response if it was sent during the restart", async () => {
    const { callWork, cluster, counts, outcome } = await openCrashing()
    await cluster.until("the stop hook runs", () => counts.stops === 1)
    expect(await outcome(callWork())).toBe("done")
    expect(counts).toEqual({ begun: 1, stops: 1 })
  })

  it("gets its response if its connection breaks after the restart", async () => {
    const { callWork, cluster, counts, outcome } = await openCrashing()
    const [epoch, call] = [cluster.epoch("b", NAME), callWork()]
    await cluster.until("b knows of the restart", () => counts.begun === 1 && cluster.epoch("b", NAME) !== epoch)
    cluster.transports.get("b")!.disconnect("a", "reset")
    expect(await outcome(call)).toBe("done")
    expect(counts).toEqual({ begun: 1, stops: 1 })
  })

  it("is not executed again if the node is lost after the restart", async () => {
    const { callWork, cluster, counts, outcome, words } = await openCrashing()
    const call = callWork()
    await cluster.until("the handler runs", () => counts.begun === 1)
    cluster.world.crash("a")
    expect(await outcome(call)).toBe("OutcomeUnknown")
    expect([await words(), counts.begun]).toEqual(["", 1])
  })
})

it.each(["b", "c"])(
  "a slow call gets its response if its process has moved without the state (to %s)",
  async (target) => {
    const program = { backend: "gossip", durable: false, handoff: false, nodes: ["a", "b", "c"] } as const
    const { begin, callWork, cluster, counts, outcome } = await openSlowWorker({ ...program, inner: sleep(1000) })
    begin(({ client }) => client.Inner(), "a")
    const call = callWork()
    cluster.moving(NAME, target, "a")
    expect(await outcome(call)).toBe("done")
    expect([cluster.running(), counts.begun]).toEqual([[`${NAME} on ${target}`], 1])
  }
)
