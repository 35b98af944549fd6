// Nightly only.
// In each situation in which a cluster with the default options waits for a person, the log and `sworm doctor` give the
// remedies, and the remedies work.
import { afterAll, assert } from "@effect/vitest"
import { Effect, type Scope } from "effect"
import type { Finding } from "../../adapters/observe/doctor.ts"
import { needing, onNode } from "../support/needs.ts"
import { survivors, timeout_ms, waitUntil } from "./harness.ts"
import { named } from "./load.ts"
import { type DefaultNode, formCluster, hasLogged, isReady, Machines } from "./machines.ts"
import { skipIfNotPermitted } from "./namespaces.ts"

const RESTART_OR_FORGET = [/start those nodes again/i, /sworm forget/]
const names = named("list", 40)

const test = (
  title: string,
  count: number,
  run: (machines: Machines) => Effect.Effect<void, unknown, Scope.Scope>
): void =>
  needing(onNode).live(
    title,
    (context) => Effect.flatMap(Machines.make(count), run).pipe(skipIfNotPermitted(context)),
    timeout_ms
  )

/** Waits until a line of the log, and then a finding of the doctor, describe the problem. Both must have all remedies. */
const isAdvised = Effect.fnUntraced(
  function* (loggers: ReadonlyArray<DefaultNode>, problem: RegExp, remedies: ReadonlyArray<RegExp>) {
    const line = yield* Effect.raceAll(loggers.map((node) => hasLogged(node, problem)))
    for (const remedy of remedies) assert.match(line, remedy)
    // The doctor also repeats recent warnings, but those expire while the problem lasts.
    const finding = yield* waitUntil(
      `the doctor reports ${problem}`,
      Effect.map(
        findingsOf(loggers[0]!),
        (findings) => findings.find(({ of, text }) => of !== "log" && problem.test(text))
      ),
      "20 seconds"
    )
    for (const remedy of remedies) assert.match(finding.advice ?? "", remedy)
  }
)

const findingsOf = (node: DefaultNode): Effect.Effect<ReadonlyArray<Finding>> =>
  Effect.map(node.sworm("doctor", "--json"), ({ code, err, out }) => {
    assert.isNotEmpty(out, `sworm doctor has exited with ${code}: ${err}`)
    return JSON.parse(out) as ReadonlyArray<Finding>
  })

const appendToAll = (node: DefaultNode, value: string) =>
  Effect.forEach(names, (name) => node.ask("append", { name, value }), { concurrency: "unbounded" })

/** Waits until all lists respond, and returns them. */
const readAll = (node: DefaultNode) =>
  waitUntil(
    "all lists respond",
    Effect.orElseSucceed(Effect.forEach(names, (name) => node.ask("read", name), { concurrency: "unbounded" }), () =>
      undefined)
  )

const remedies = {
  "a restart": (machines: Machines, _: DefaultNode, id: string) => Effect.asVoid(machines.start(id)),
  "`sworm forget`": (_: Machines, node: DefaultNode, id: string) =>
    Effect.asVoid(waitUntil(`"${id}" is evicted`, Effect.map(node.sworm("forget", id), ({ code }) => code === 0)))
}

for (const [title, applyRemedy] of Object.entries(remedies)) {
  /** Starts all nodes, fills the lists, and kills some nodes at the same time. Returns the others. */
  const lose = Effect.fnUntraced(function* (machines: Machines, ids: ReadonlyArray<string>) {
    const nodes = yield* machines.startAll()
    yield* appendToAll(nodes[0]!, "before")
    // Frozen nodes can't pass their states on between the kills.
    yield* Effect.forEach(ids, (id) => machines.node(id).freeze)
    yield* Effect.forEach(ids, (id) => machines.node(id).kill)
    return nodes.filter(({ id }) => !ids.includes(id))
  })

  test(`${title} repairs the loss of the senior of two machines`, 2, (machines) =>
    Effect.gen(function* () {
      const rest = yield* lose(machines, ["a"])
      yield* isAdvised(rest, /has lost its majority.* can't reach "a"/, RESTART_OR_FORGET)
      yield* applyRemedy(machines, rest[0]!, "a")
      assert.deepStrictEqual(yield* readAll(rest[0]!), names.map(() => ["before"]))
    }))

  test(`${title} repairs a lost majority`, 3, (machines) =>
    Effect.gen(function* () {
      const rest = yield* lose(machines, ["a", "b"])
      yield* isAdvised(rest, /has lost its majority.* can't reach "a", "b"/, RESTART_OR_FORGET)
      for (const id of "ab") yield* applyRemedy(machines, rest[0]!, id)
      assert.includeDeepMembers(yield* readAll(rest[0]!), [["before"]])
    }))

  test(`${title} starts a process whose node and replica are lost`, 5, (machines) =>
    Effect.gen(function* () {
      const rest = yield* lose(machines, ["d", "e"])
      yield* isAdvised(rest, /waits? for (its|their) states?.* "d", "e"/, RESTART_OR_FORGET)
      for (const id of "de") yield* applyRemedy(machines, rest[0]!, id)
      assert.includeDeepMembers(yield* readAll(rest[0]!), [["before"], []])
      yield* Effect.raceAll(machines.ids.map((id) => hasLogged(machines.node(id), /has lost its state/)))
    }))
}

test(
  "a node that starts beside a silent peer forms no cluster, until the network is restored",
  2,
  (machines) =>
    Effect.gen(function* () {
      const a = yield* machines.start("a")
      yield* appendToAll(a, "before")
      machines.split(["a"])
      const b = yield* machines.launch("b")
      yield* isAdvised([b], /forms no cluster.* 10\.77\.0\.1:4100/, [/restore the network/i, /expect: 1/])
      machines.heal()
      yield* isReady(b)
      yield* formCluster([a, b])
      assert.deepStrictEqual(yield* readAll(b), names.map(() => ["before"]))
    })
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
