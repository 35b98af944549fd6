/** Tests a stored message whose handler kills its node: the quarantine of its receiver, and the way out. */
import { Effect, Layer, Queue, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sends, Sworm } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import { TestCluster } from "@sworm/sworm/testing"
import { returnSend } from "../../support/operator.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const Log = Rpc.make("Log", { success: Schema.Array(Schema.String) })
const Account = Process.make("Account", {
  state: Schema.Array(Schema.String),
  idleTimeout: "1 second",
  protocol: [Rpc.make("Job", { payload: { id: Schema.String } }), Log]
})
const Office = Process.make("Office", {
  state: Schema.Array(Schema.String),
  protocol: [Rpc.make("Order", { payload: { ids: Schema.Array(Schema.String) } }), Log]
})
class Billing
  extends Sworm.Service<Billing>()("Billing", { processes: [Account, Office], durable: true, placement: steer }) {}
const Jobs = Inbox.of(Billing.receiver(Account))

const RECEIVER = "acme@b"
const IDS = ["before", "poison", "after"]

/** Runs a test in which the handler of the job "poison" kills its node, and each killed node restarts. */
const withPoison = (
  backend: TestCluster.BackendName,
  test: (
    cluster: TestCluster.Cluster<Billing | Layer.Success<typeof Jobs.layer>>,
    deaths: ReadonlyArray<string>
  ) => Generator<Effect.Effect<unknown, unknown>, void, never>
) => {
  const dyingNodes = Effect.runSync(Queue.unbounded<string>())
  const handlers = Layer.merge(
    Billing.toLayer(Account, {
      init: () => Effect.succeed([]),
      handlers: {
        Job: ({ id }, { node, state }) =>
          id === "poison"
            ? Effect.andThen(Queue.offer(dyingNodes, node), Effect.never)
            : Ref.update(state, (ids) => [...ids, id]),
        Log: (_, { state }) => Ref.get(state)
      }
    }),
    Billing.toLayer(Sends.from(Office, [Account]), {
      init: () => Effect.succeed([]),
      handlers: {
        Order: ({ ids }, self) =>
          Effect.forEach(ids, (id) => self.send(Account, RECEIVER, "Job", { id }, { start: {} }), { discard: true }),
        Log: (_, { state }) => Ref.get(state)
      },
      returned: ({ payload, reason }, { state }) =>
        Ref.update(state, (lines) => [...lines, `${JSON.stringify(payload)} ${reason}`])
    })
  )
  const Live = Layer.provide(Layer.merge(Billing.layer, Jobs.layer), handlers)
  return TestCluster.run(Live, { backend, nodes: ["a", "b"], timeLimit: "3 minutes" }, function* (cluster) {
    const deaths: Array<string> = []
    yield* Effect.forkScoped(Effect.forever(Effect.gen(function* () {
      const node = yield* Queue.take(dyingNodes)
      deaths.push(node)
      yield* cluster.kill(node)
      yield* Effect.forkScoped(Effect.delay(Effect.exit(cluster.add(node)), "2 seconds"))
    })))
    yield* Effect.gen(() => test(cluster, deaths))
  })
}

const pausesIn = (
  warnings: ReadonlyArray<string>
) => [...new Set(warnings.flatMap((line) => line.match(/sends to it wait for (\d+ minutes)/)?.[1] ?? []))]

const awaitQuarantine = (cluster: Pick<TestCluster.Cluster<never>, "eventually" | "nodes" | "warnings">) =>
  cluster.eventually(
    Effect.sync(() => expect([pausesIn(cluster.warnings), cluster.nodes.length]).toEqual([["5 minutes"], 2]))
  )

describe.each(["gossip", "postgres"] as const)(
  "on %s, a message that kills its node",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it("costs one more node after each pause, and the pause doubles", () =>
      withPoison(backend, function* (cluster, deaths) {
        yield* cluster.on("a", Jobs.send(RECEIVER, "Job", { id: "poison" }, { id: "poison", start: {} }))
        yield* awaitQuarantine(cluster)
        const { length: deathsBefore } = deaths
        expect(deathsBefore).toBeLessThanOrEqual(5)
        yield* cluster.advance("6 minutes")
        expect([deaths.length - deathsBefore, pausesIn(cluster.warnings)]).toEqual([1, ["5 minutes", "10 minutes"]])
      }))

    it("is returned to its sender on request, and the sends around it arrive", () =>
      withPoison(backend, function* (cluster, deaths) {
        const billing = cluster.client(Billing)
        const office = billing.ensure(Office, "office@a", {})
        yield* office.Order({ ids: IDS })
        yield* awaitQuarantine(cluster)
        expect(cluster.warnings.join("\n")).toMatch(/a send from "office@a" .*message "Job".* sworm return gives/)
        const { length: deathsBefore } = deaths
        expect(yield* cluster.on("a", returnSend("Billing", RECEIVER))).toContain('a send from "office@a"')
        yield* cluster.advance("30 seconds")
        expect(yield* billing.client(Account, RECEIVER).Log()).toEqual(["before", "after"])
        expect(yield* office.Log()).toEqual(['{"id":"poison"} Crashed'])
        expect(deaths.length).toBe(deathsBefore)
      }))

    it("becomes a dead letter of its inbox on request, also if all nodes are killed directly afterwards", () =>
      withPoison(backend, function* (cluster, deaths) {
        yield* cluster.on(
          "a",
          Effect.forEach(
            IDS,
            (id) => Jobs.send(RECEIVER, "Job", { id }, { id, at: Date.UTC(2027, 0, 15, 8, 0, 9), start: {} })
          )
        )
        yield* awaitQuarantine(cluster)
        expect(yield* cluster.on("a", Jobs.cancel(RECEIVER, "poison"))).toBe("Sending")
        const { length: deathsBefore } = deaths
        yield* cluster.on("b", returnSend("Billing", RECEIVER))
        for (const node of "ab") yield* cluster.kill(node)
        for (const node of "ab") yield* cluster.add(node)
        yield* cluster.advance("1 minute")
        expect(yield* cluster.on("a", Stream.runCollect(Jobs.deadLetters))).toMatchObject([{
          id: "poison",
          reason: "Crashed"
        }])
        expect((yield* cluster.client(Billing).client(Account, RECEIVER).Log()).toSorted()).toEqual(["after", "before"])
        expect(deaths.length).toBe(deathsBefore)
      }))

    it("is never returned by a process that is not in quarantine", () =>
      withPoison(backend, function* (cluster) {
        yield* cluster.client(Billing).register(RECEIVER, Account, {})
        for (const name of [RECEIVER, "nobody"]) {
          expect((yield* Effect.flip(cluster.on("a", returnSend("Billing", name)))).message).toContain(
            "not in quarantine"
          )
        }
      }))
  }
)
