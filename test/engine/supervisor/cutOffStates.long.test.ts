// In a fenced sworm, a failover never continues without a state that a cut-off node may have.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber, type Scope } from "effect"
import { Placement, type Transport } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { addressOf } from "../../../src/VirtualNetwork.ts"
import { forget } from "../../support/operator.ts"
import { variants } from "../../support/variants.ts"
import { type ListCluster, makeLists, timed } from "../appendOnlyLists.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

/** The process runs on "b". Its replica is "a", or "c" while "a" is silent. */
const NAME = "one@b"
const nodes = ["a", "b", "c", "d", "e"]

type Steps = Generator<Effect.Effect<unknown, unknown, Scope.Scope>, void, never>

describe.each(variants(
  [
    { backend: "gossip", placement: Placement.keepMajority(steer), store: [] },
    { backend: "etcd", placement: steer, store: ["database"] }
  ] as const
))("on $backend", { timeout: TIMEOUT_MS }, ({ backend, placement, store }) => {
  type Fixture = ReturnType<typeof makeFixture>

  const makeFixture = () => {
    const lists = makeLists({ placement })
    const cutOff = (cluster: ListCluster, ...minority: Array<string>) =>
      cluster.partition(minority, [...cluster.nodes.filter((node) => !minority.includes(node)), ...store])
    /** Waits until a call through "e" fails because of the dead nodes, and returns its error. */
    const refusal = (cluster: ListCluster, node = "e") =>
      cluster.eventually(Effect.tap(
        Effect.flip(lists.read(cluster, node, NAME)),
        (error) => Effect.sync(() => expect(error).toMatchObject({ code: "StateUnreachable" }))
      ))
    const readEventually = (cluster: ListCluster, node = "e") => cluster.eventually(lists.read(cluster, node, NAME))
    const losses = () => (["StateLost", "StateDropped", "StateUnreachable"] as const).flatMap(lists.eventsOf)
    return { ...lists, cutOff, refusal, readEventually, losses }
  }

  const test = (title: string, body: (cluster: ListCluster, lists: Fixture) => Steps) =>
    it(title, () => {
      const lists = makeFixture()
      const options = { backend, database: false, nodes, timeLimit: "20 minutes" } as const
      return TestCluster.run(lists.program, options, (cluster) => body(cluster, lists))
    })

  test("a process waits for its cut-off node and replica, and its calls fail immediately", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    yield* lists.cutOff(cluster, "a", "b")
    yield* lists.refusal(cluster)
    const { result, tookMs } = yield* timed(cluster, Effect.flip(lists.append(cluster, "d", NAME, 2)))
    expect(result).toMatchObject({ code: "StateUnreachable", mayHaveRun: false })
    expect(result.message).toMatch(/"a", "b".*sworm forget/)
    expect(tookMs).toBeLessThan(100)
    yield* cluster.heal
    expect([yield* lists.readEventually(cluster), lists.losses()]).toEqual([[1], []])
  })

  test("the wait ends when an operator has evicted both nodes, and no later kill waits", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    for (const node of "ab") yield* cluster.kill(node)
    yield* lists.refusal(cluster)
    yield* cluster.on("e", forget("a"))
    yield* cluster.advance("3 seconds")
    expect((yield* lists.refusal(cluster)).message).toMatch(/have: "b"\./)
    yield* cluster.on("d", forget("b"))
    expect(yield* lists.readEventually(cluster)).toEqual([])
    expect(lists.losses()).toMatchObject([{ _tag: "StateLost" }])
    yield* cluster.kill("c")
    expect(yield* lists.readEventually(cluster)).toEqual([])
  })

  test("the wait ends when both nodes have restarted", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    for (const node of "ab") yield* cluster.kill(node)
    yield* lists.refusal(cluster)
    yield* cluster.add("a")
    yield* cluster.add("b", { id: "z" })
    expect(yield* lists.readEventually(cluster)).toEqual([])
  })

  test("a reset ends the wait, and the returning state doesn't override it", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    yield* lists.cutOff(cluster, "a", "b")
    yield* lists.refusal(cluster)
    yield* cluster.client(lists.Lists, "e").reset(NAME)
    expect(yield* lists.append(cluster, "e", NAME, 2)).toEqual([2])
    yield* cluster.heal
    yield* cluster.advance("20 seconds")
    expect(yield* lists.readEventually(cluster)).toEqual([2])
  })

  test("the wait outlasts a deploy of all other nodes", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    for (const node of "ab") yield* cluster.kill(node)
    yield* lists.refusal(cluster)
    for (const node of "cde") {
      yield* cluster.add(`new-${node}`)
      yield* cluster.stop(node)
    }
    yield* cluster.advance("5 seconds")
    yield* lists.refusal(cluster, "new-e")
    for (const node of "ab") yield* cluster.on("new-e", forget(node))
    expect(yield* lists.readEventually(cluster, "new-e")).toEqual([])
  })

  test("kills one after another need no operator", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    for (const node of "ba") {
      yield* cluster.kill(node)
      expect(yield* lists.readEventually(cluster)).toEqual([1])
    }
  })

  test("a process that has acknowledged no change waits for nobody", function* (cluster, lists) {
    yield* cluster.client(lists.Lists, "e").register(NAME, lists.List, {})
    for (const node of "ab") yield* cluster.kill(node)
    expect(yield* lists.readEventually(cluster)).toEqual([])
  })

  test("the losing side acknowledges nothing with another replica", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    yield* lists.cutOff(cluster, "b", "c")
    expect(yield* Effect.isFailure(lists.append(cluster, "b", NAME, 2))).toBe(true)
    expect(yield* lists.readEventually(cluster)).toEqual([1])
    yield* lists.append(cluster, "e", NAME, 3)
    yield* cluster.heal
    yield* cluster.advance("20 seconds")
    expect(yield* lists.readEventually(cluster)).toEqual([1, 3])
  })

  test("the losing side acknowledges no first change", function* (cluster, lists) {
    yield* cluster.client(lists.Lists, "e").register(NAME, lists.List, {})
    yield* lists.cutOff(cluster, "a", "b")
    expect(yield* Effect.isFailure(lists.append(cluster, "b", NAME, 1))).toBe(true)
    expect(yield* cluster.eventually(lists.append(cluster, "e", NAME, 2))).toEqual([2])
    yield* cluster.heal
    yield* cluster.advance("20 seconds")
    expect(yield* lists.readEventually(cluster)).toEqual([2])
  })

  test("the winning side replaces a cut-off replica", function* (cluster, lists) {
    yield* lists.append(cluster, "e", NAME, 1)
    yield* lists.cutOff(cluster, "a")
    expect(yield* lists.append(cluster, "e", NAME, 2)).toEqual([1, 2])
  })
})

describe("on gossip, with the default options", { timeout: TIMEOUT_MS }, () => {
  const options = { database: false, nodes, timeLimit: "20 minutes" } as const
  const cutOffTwo = (cluster: ListCluster) => cluster.partition(["a", "b"], ["c", "d", "e"])

  it("a process waits beyond `forgetAfter`, and continues with its state", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { ...options, settings: { forgetAfter: "30 seconds" } }, function* (cluster) {
      yield* lists.append(cluster, "e", NAME, 1)
      yield* cutOffTwo(cluster)
      yield* cluster.advance("50 seconds")
      expect(yield* Effect.flip(lists.read(cluster, "e", NAME))).toMatchObject({ code: "StateUnreachable" })
      yield* cluster.heal
      expect(yield* cluster.eventually(lists.read(cluster, "e", NAME))).toEqual([1])
    })
  })

  it.each([
    { fate: "keeps running", setsTimer: false, killed: [] },
    { fate: "is killed as the partition heals", setsTimer: true, killed: ["c"] }
  ])(
    "a process that both sides have registered has the majority's state, if its node $fate",
    ({ killed, setsTimer }) => {
      const lists = makeLists({ setsTimer })
      // The losing side can start only the names whose registrar is on that side.
      const names = Array.from({ length: 8 }, (_, at) => `list ${at}@b`)
      return TestCluster.run(lists.program, options, function* (cluster) {
        // A new registrar would ask the previous one.
        yield* cluster.advance("5 seconds")
        yield* cutOffTwo(cluster)
        const append = (name: string) => Effect.isSuccess(lists.append(cluster, "b", name, 1))
        expect(yield* Effect.forEach(names, append, { concurrency: "unbounded" })).not.toContain(true)
        expect(lists.inits).toContain("b")
        yield* lists.appendToAll(cluster, "e", names, 2)
        for (const node of killed) yield* cluster.kill(node)
        yield* cluster.heal
        yield* cluster.advance("30 seconds")
        for (const name of names) expect(yield* lists.read(cluster, "e", name)).toEqual([2])
      })
    }
  )
})

describe("on etcd", { timeout: TIMEOUT_MS }, () => {
  const options = { backend: "etcd", database: false } as const

  it("a failover doesn't trust a snapshot that a failed commit has left on another node", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "b", NAME, 1)
      // The commit times out on "a" and on "c", and then tries "a" again. "c" keeps its snapshot when it resumes.
      for (const node of "ac") cluster.world.hold(node, true)
      const appending = yield* Effect.forkChild(lists.append(cluster, "b", NAME, 2))
      yield* cluster.advance("5 seconds")
      for (const node of "ac") cluster.world.hold(node, false)
      yield* Fiber.join(appending)
      yield* lists.append(cluster, "b", NAME, 3)
      yield* cluster.partition(["a", "b"], ["c", "database"])
      expect(yield* Effect.flip(lists.read(cluster, "c", NAME))).toMatchObject({ code: "StateUnreachable" })
    })
  })

  it("a failover ignores the former replicas after a deploy has turned the snapshots off", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "c", NAME, 1)
      yield* cluster.deploy(makeLists({ snapshot: "none" }).program)
      yield* lists.move(cluster, "c", NAME, "b")
      yield* cluster.kill("b")
      expect(yield* lists.read(cluster, "c", NAME)).toEqual([])
    })
  })

  it("a process waits for no node whose death another member has proved", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { ...options, nodes: [] }, function* (cluster) {
      const { network } = cluster.world
      const { attach } = network
      const killed = new Set<string>()
      const withProofs = (transport: Transport.Transport): Transport.Transport => ({
        ...transport,
        deathProofs: {
          describePort: () => transport.address,
          isAbandoned: (port) => Effect.sync(() => transport.address === addressOf("d") && killed.has(port)),
          forget: () => {},
          onExit: () => () => {}
        }
      })
      // A relaying transport would hide the proofs.
      Object.assign(network, {
        isRelaying: false,
        attach: (...args: Parameters<typeof attach>) => Effect.map(attach(...args), withProofs)
      })
      for (const node of "abcd") yield* cluster.add(node)
      yield* lists.append(cluster, "c", NAME, 1)
      for (const node of "ab") killed.add(addressOf(node))
      yield* Effect.forEach("ab", (node) => cluster.kill(node), { concurrency: 2 })
      expect(yield* cluster.eventually(lists.read(cluster, "c", NAME))).toEqual([])
    })
  })
})
