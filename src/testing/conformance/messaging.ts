/**
 * Cases about the edge cases of calls and groups: reentrant call cycles, processes that their first message starts, and
 * partial results.
 */
import { Effect, Exit, Fiber, Option } from "effect"
import {
  callFails,
  check,
  equal,
  eventually,
  eventuallyEqual,
  eventuallySucceeds,
  eventuallyThat,
  fails,
  forkNow,
  show
} from "./assertions.ts"
import { groupHosting } from "./caseGroups.ts"
import { awaitResolvedOnAllNodes, memberNames, namesIn, numbered, type TestNode, whereis } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Loop, Member, Sources, sourcesLayer, Straight } from "./streamFixture.ts"
import { Counter, Journal, type WorkersClient } from "./sworms.ts"

const { define, on } = groupHosting("messaging", () => sourcesLayer)

const longTimeoutOptions = { timeout: "15 seconds" } as const

/** Checks whether a process is busy in a handler, by testing whether a call to it times out after 50 ms. */
const isBusy = (workers: WorkersClient, name: string): Effect.Effect<boolean> =>
  workers.client(Counter, name, { timeout: "50 millis" }).Get().pipe(
    Effect.as(false),
    Effect.catch(({ code }) => Effect.succeed(code === "Timeout"))
  )

/** Blocks a process in a handler, sends it ten more messages, and returns how many of them its mailbox has accepted. */
const countAccepted = Effect.fnUntraced(function* (node: TestNode, name: string) {
  const client = on(node, Sources).client(Member, name, longTimeoutOptions)
  const blockingCall = yield* forkNow(Effect.exit(client.Ask()))
  const shortTimeoutClient = on(node, Sources).client(Member, name, { timeout: "50 millis" })
  yield* eventuallyThat(Effect.exit(shortTimeoutClient.Told()), Exit.isFailure, `"${name}" is busy`)
  const waitingCalls = yield* Effect.forEach(Array.from({ length: 10 }), () => forkNow(Effect.exit(client.Told())))
  yield* eventually(
    Effect.sync(() => waitingCalls.some((fiber) => fiber.pollUnsafe() !== undefined)),
    "some are refused"
  )
  const countRejected = Effect.sync(() => waitingCalls.flatMap((fiber) => fiber.pollUnsafe() ?? []).length)
  // One more call is made before the rejections are counted. Messages arrive in order, so when this call returns, each
  // of the ten messages has been either queued or rejected.
  const rejectedCount = yield* Effect.andThen(Effect.exit(client.Told()), countRejected)
  for (const fiber of waitingCalls) {
    const exit = fiber.pollUnsafe()
    if (exit?._tag === "Success") {
      yield* callFails(exit.value, "MailboxFull", "a message too many")
    }
  }
  yield* Fiber.interruptAll([blockingCall, ...waitingCalls])
  return 10 - rejectedCount
})

export const cases: ReadonlyArray<ConformanceCase> = [
  define(
    2,
    "a reentrant process answers a call that comes back to it, on one node and across two",
    function* ([a, b], cluster) {
      for (const path of [["x@a"], ["y@b"], ["x@a", "z@a"], ["x@a", "y@b"], ["x@a", "y@b", "z@a"]]) {
        for (const name of path) yield* on(a, Sources).whereisOrRegister(name, Loop, {})
        const [first, ...rest] = path
        const cycle = [...rest, ...path]
        for (const node of [a, b]) {
          const client = on(node, Sources).client(Loop, first!, longTimeoutOptions)
          yield* equal(yield* client.Visit({ path: cycle }), "end", `the circle ${show(cycle)} from ${node.id}`)
          yield* equal(yield* client.Visit({ path: [...cycle, ...path] }), "end", "and round once more")
        }
      }
      yield* check(
        (yield* cluster.retry(on(b, Sources).client(Loop, "x@a", longTimeoutOptions).Visits())) > 8,
        "they were visited"
      )
    },
    { needs: ["reliable"] }
  ),

  define(
    2,
    "a process that isn't reentrant refuses such a call with Reentrant, on one node and across two",
    function* ([a, b]) {
      for (const path of [["x@a"], ["x@a", "z@a"], ["x@a", "y@b"], ["x@a", "y@b", "z@a"]]) {
        for (const name of path) yield* on(a, Sources).whereisOrRegister(name, Straight, {})
        const [first, ...rest] = path
        for (const node of [a, b]) {
          const client = on(node, Sources).client(Straight, first!, longTimeoutOptions)
          yield* equal(yield* client.Visit({ path: [...rest, first!] }), "Reentrant", `${show(path)} from ${node.id}`)
          yield* equal(yield* client.Visit({ path: rest }), "end", "without the circle")
        }
      }
    },
    { needs: ["reliable"] }
  ),

  define(
    2,
    "[P3] [P7] ensure starts a process once with its first message, whichever node sends it",
    function* ([a, b], cluster) {
      for (const home of ["a", "b"]) {
        const name = `lazy@${home}`
        const clients = Array.from(
          { length: 20 },
          (_, i) => [a, b][i % 2]!.workers.ensure(Counter, name, { start: 100 }, longTimeoutOptions)
        )
        yield* callFails(a.workers.client(Counter, name).Get(), "NotRegistered", "before")
        const counts = yield* Effect.forEach(clients, (client) => client.Increment({ by: 1 }), {
          concurrency: "unbounded"
        })
        yield* equal(
          [...counts].sort((x, y) => x - y),
          Array.from({ length: 20 }, (_, i) => 101 + i),
          "each counted once"
        )
        yield* a.workers.unregister(name)
        yield* equal(yield* cluster.retry(clients[1]!.Get()), 100, "what ended is started again, from its args")
        yield* cluster.retry(clients[0]!.StopNormally())
        yield* awaitResolvedOnAllNodes([a, b], name, undefined)
        yield* equal(yield* clients[0]!.Get(), 100, "and after it has stopped itself")
      }
      yield* fails(
        a.workers.ensure(Counter, "half", { start: 0.5 }).Get(),
        { _tag: "InvalidInput" },
        "args that do not fit"
      )
    },
    { needs: ["reliable"] }
  ),

  define(
    3,
    "[P115] [P120] a node that joins later knows every group, and later changes of them",
    function* (nodes, cluster) {
      const earlyNames = numbered(12, (i) => `early-${i}`)
      yield* Effect.forEach(earlyNames, (name, i) =>
        Effect.andThen(
          nodes[i % 3]!.workers.register(name, Counter, { start: i }),
          nodes[(i + 1) % 3]!.workers.join(`group-${i % 3}`, name)
        ), { concurrency: "unbounded" })
      const d = yield* cluster.start("d")
      for (const node of [...nodes, d]) {
        yield* eventuallyEqual(node.workers.running().groups, ["group-0", "group-1", "group-2"], `groups on ${node.id}`)
        for (let i = 0; i < 3; i++) {
          const expected = earlyNames.filter((_, index) => index % 3 === i).sort()
          yield* eventuallyEqual(memberNames(node, `group-${i}`), expected, `group-${i} on ${node.id}`)
        }
      }
      yield* d.workers.leave("group-0", "early-0")
      yield* d.workers.join("group-3", "early-0")
      for (const node of nodes) {
        yield* eventuallyEqual(memberNames(node, "group-3"), ["early-0"], `what d joined, on ${node.id}`)
        yield* eventuallyThat(
          memberNames(node, "group-0"),
          (all) => !all.includes("early-0"),
          `what d left, on ${node.id}`
        )
      }
    }
  ),

  define(
    3,
    "[P116] [P119] members are counted in total and per node, with the same result on every node",
    function* (nodes) {
      const [a] = nodes
      for (const name of ["m1@a", "m2@b", "m3@b", "m4@c"]) {
        yield* a.workers.register(name, Counter, { start: 0 })
        yield* a.workers.join("counted", name)
      }
      yield* a.workers.register("outside@b", Counter, { start: 0 })
      const countMembersPerNode = (node: TestNode) =>
        Effect.forEach(
          nodes,
          ({ id }) => Effect.map(node.workers.running().select({ group: "counted", node: id }), ({ length }) => length)
        )
      for (const node of nodes) {
        yield* eventuallyEqual(countMembersPerNode(node), [1, 2, 1], `members per node, asked from ${node.id}`)
        yield* eventuallyEqual(
          Effect.map(node.workers.running().members("counted"), ({ length }) => length),
          4,
          "in all"
        )
        const isMember = (name: string) => Effect.map(memberNames(node, "counted"), (all) => all.includes(name))
        yield* equal([yield* isMember("m2@b"), yield* isMember("outside@b")], [true, false], "who is a member")
        yield* equal(yield* node.workers.publish(Journal, "nobody's", "Write", { line: "x" }), 0, "of no group")
      }
      yield* a.workers.unregister("m2@b")
      yield* a.workers.leave("counted", "m4@c")
      for (const node of nodes) {
        yield* eventuallyEqual(countMembersPerNode(node), [1, 1, 0], `after an end and a leave, asked from ${node.id}`)
      }
    }
  ),

  define(
    2,
    "[P118] a multicall returns a result for each member that answers, refuses, crashes or never answers",
    function* ([a, b]) {
      const behaviours = {
        "m1@a": "answer",
        "m2@b": "die",
        "m3@a": "wait",
        "m4@b": "refuse",
        "m5@b": "answer"
      } as const
      for (const [name, behaviour] of Object.entries(behaviours)) {
        yield* on(a, Sources).register(name, Member, { does: behaviour })
        yield* on(a, Sources).join("asked", name)
      }
      for (const node of [a, b]) {
        yield* eventuallyEqual(
          namesIn(on(node, Sources).running().members("asked")),
          Object.keys(behaviours),
          `members on ${node.id}`
        )
        // The case waits until "m2@b" responds, because the previous iteration's multicall has crashed that process.
        yield* eventuallySucceeds(on(node, Sources).client(Member, "m2@b").Told(), "all answer")
        const results = yield* on(node, Sources).multicall(Member, "asked", "Ask", undefined, { timeout: "3 seconds" })
        yield* equal(results.map(({ ref }) => ref.name), Object.keys(behaviours), "who was asked")
        const [m1, m2, m3, m4, m5] = results.map(({ exit }) => exit)
        yield* equal([m1, m5].map((exit) => exit?._tag === "Success" ? exit.value : ""), ["m1@a", "m5@b"], "answers")
        yield* callFails(m2!, "Crashed", "the one that crashes")
        yield* callFails(m3!, "Timeout", "the one that never answers")
        yield* fails(m4!, { _tag: "Refused", code: 1 }, "the one that refuses")
      }
      yield* equal((yield* on(a, Sources).multicall(Member, "nobody's", "Ask", undefined)).length, 0, "of no group")
    },
    { needs: ["reliable"] }
  ),

  define(
    3,
    "[P117] publish returns the number of members and reaches each once, also if one is gone",
    function* (nodes) {
      const [a, b, c] = nodes
      const all = ["p1@a", "p2@b", "p3@c"]
      for (const name of all) {
        yield* on(a, Sources).register(name, Member, { does: "answer" })
        yield* on(a, Sources).join("told", name)
      }
      yield* on(a, Sources).alias("p1-again", "p1@a")
      for (const node of nodes) {
        yield* eventuallyEqual(namesIn(on(node, Sources).running().members("told")), all, `members on ${node.id}`)
        yield* equal(yield* on(node, Sources).publish(Member, "told", "Tell", undefined), 3, `told from ${node.id}`)
      }
      for (const name of all) {
        yield* eventuallyEqual(
          on(b, Sources).client(Member, name, longTimeoutOptions).Told(),
          3,
          `what "${name}" was told`
        )
      }
      yield* on(c, Sources).unregister("p3@c")
      yield* equal(yield* on(c, Sources).publish(Member, "told", "Tell", undefined), 2, "without the one that is gone")
      for (const name of ["p1@a", "p2@b"]) {
        yield* eventuallyEqual(
          on(b, Sources).client(Member, name, longTimeoutOptions).Told(),
          4,
          `what "${name}" was told at last`
        )
      }
    },
    { needs: ["reliable"] }
  ),

  define(
    2,
    "[P33] [P125] options of a registration override its type's, and those override the sworm's",
    function* ([a]) {
      for (const home of ["a", "b"]) {
        yield* on(a, Sources).register(`type@${home}`, Member, { does: "wait" })
        yield* on(a, Sources).register(`own@${home}`, Member, { does: "wait" }, { mailboxCapacity: 2 })
        yield* equal(yield* countAccepted(a, `type@${home}`), 4, "by the type's capacity")
        yield* equal(yield* countAccepted(a, `own@${home}`), 2, "by the registration's capacity")
      }
    },
    { needs: ["reliable"] }
  ),

  define(
    2,
    "[P124] data of any shape and size that fits a frame arrives unchanged, in both directions",
    function* ([a, b], cluster) {
      yield* on(a, Sources).register("echo@b", Member, { does: "answer" })
      const nestedData = Array.from(
        { length: 2000 },
        (_, i) => ({ i, text: `größe ${i} 🙂`, list: [null, true, -0.5, ""] })
      )
      const bytes = Uint8Array.from({ length: 100_000 }, (_, i) => i & 255)
      for (const data of [null, 0, "", [], {}, nestedData, { deep: { deeper: { deepest: [[[]]] } } }]) {
        for (const node of [a, b]) {
          const client = on(node, Sources).client(Member, "echo@b", longTimeoutOptions)
          const response = yield* cluster.retry(client.Data({ data, bytes }))
          yield* equal<unknown>(response.data, data, `the data, from ${node.id}`)
          const isSame = response.bytes.length === bytes.length && response.bytes.every((byte, i) => byte === bytes[i])
          yield* check(isSame, `the bytes, from ${node.id}`)
        }
      }
    },
    { needs: ["reliable"] }
  ),

  define(
    3,
    "[P121] [P122] [P123] calls follow a process that moves, from any node, and are executed once",
    function* (nodes) {
      const [a, , c] = nodes
      // The sworm `Settled` has rebalancing turned off, so the process moves only when this case moves it.
      const counterOn = ({ settled }: TestNode) => settled.client(Counter, "wanderer@a", longTimeoutOptions)
      yield* a.settled.register("wanderer@a", Counter, { start: 0 })
      let sentCount = 0
      for (const to of ["b", "c", "a", "c", "b"]) {
        const moveFiber = yield* forkNow(c.handoff.move("conformance/Settled", "wanderer@a", to))
        for (const node of nodes) {
          yield* counterOn(node).Increment({ by: 1 })
          sentCount++
        }
        yield* Fiber.join(moveFiber)
        for (const node of nodes) {
          yield* eventuallyEqual(counterOn(node).Where(), to, `where it answers ${node.id}`)
        }
      }
      yield* equal(yield* counterOn(a).Get(), sentCount, "each call was executed once")
    },
    { needs: ["reliable"] }
  ),

  define(
    2,
    "[P122] a call that no process handles ends at its deadline, and isn't executed afterwards",
    function* ([a, b]) {
      for (const home of ["a", "b"]) {
        const name = `late@${home}`
        yield* a.workers.register(name, Counter, { start: 0 })
        for (const node of [a, b]) {
          const blockingCall = yield* forkNow(
            Effect.exit(node.workers.client(Counter, name, longTimeoutOptions).Slow({ millis: 60_000 }))
          )
          yield* eventually(isBusy(node.workers, name), `"${name}" is busy`)
          const shortTimeoutClient = node.workers.client(Counter, name, { timeout: "100 millis" })
          yield* callFails(shortTimeoutClient.Increment({ by: 1 }), "Timeout", "a call that waits")
          yield* Fiber.interrupt(blockingCall)
          yield* equal(
            yield* node.workers.client(Counter, name, longTimeoutOptions).Get(),
            0,
            "the call past its deadline"
          )
        }
      }
    },
    { needs: ["reliable"] }
  ),

  define(2, "[D13] every kind of read on a node shows the changes that it has just made", function* ([a, b]) {
    const readAllWays = Effect.fnUntraced(function* (node: TestNode, name: string) {
      const { count, entry, members, registered, select } = node.workers.running()
      return [
        (yield* whereis(node, name)) !== undefined,
        (yield* registered).some((ref) => ref.name === name),
        Option.isSome(yield* entry(name)),
        (yield* select({ prefix: name })).length === 1,
        (yield* count()) === 1,
        (yield* members("all")).some((ref) => ref.name === name)
      ]
    })
    const all = (value: boolean) => Array.from({ length: 6 }, () => value)
    for (let i = 0; i < 10; i++) {
      for (const node of [a, b]) {
        for (const home of ["a", "b"]) {
          const name = `mine-${i}@${home}`
          yield* equal(yield* readAllWays(node, name), all(false), "before")
          yield* node.workers.register(name, Counter, { start: 0 })
          yield* node.workers.join("all", name)
          yield* equal(yield* readAllWays(node, name), all(true), `after its registration by ${node.id}`)
          yield* node.workers.unregister(name)
          yield* equal(yield* readAllWays(node, name), all(false), `after its end by ${node.id}`)
          const otherNode = node === a ? b : a
          yield* eventuallyEqual(readAllWays(otherNode, name), all(false), `on ${otherNode.id}`)
        }
      }
    }
  })
]
