/** Tests a stored message whose handler kills its node: the quarantine of its receiver, and the way out. */
import { Effect, Stream } from "effect"
import { describe, expect, it } from "vitest"
import { Handoff } from "@sworm/sworm"
import { internals, returnSend } from "../../support/operator.ts"
import { variants } from "../../support/variants.ts"
import { TIMEOUT_MS } from "../support.ts"
import { Account, awaitQuarantine, Billing, Jobs, Office, RECEIVER, withPoison } from "./poisonMessagesFixtures.ts"

const IDS = ["before", "poison", "after"]

describe.each(variants(["gossip", "postgres"] as const))(
  "on %s, a message that kills its node",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it("is returned to its sender on request, and the sends around it arrive", () =>
      withPoison(backend, function* (cluster, deaths) {
        const billing = cluster.client(Billing)
        const office = billing.ensure(Office, "office@a", {})
        yield* office.Order({ ids: IDS })
        yield* awaitQuarantine(cluster)
        expect(cluster.warnings.join("\n")).toMatch(/a send from "office@a" .*message "Job".* sworm return gives/)
        // The send would create a deleted receiver again.
        expect(cluster.warnings.join("\n")).not.toContain("sworm end")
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

    it("ends the quarantine with each restart that succeeds, also while the receiver moves", () =>
      withPoison(backend, function* (cluster) {
        yield* cluster.client(Billing).ensure(Office, "office@a", {}).Order({ ids: IDS })
        yield* awaitQuarantine(cluster)
        // Rebalancing leaves a suspected process alone, so the test moves the process to its home.
        const moveHome = Effect.ignore(Handoff.Handoff.use(({ move }) => move("Billing", RECEIVER, "b")))
        yield* cluster.eventually(
          Effect.andThen(cluster.on("a", moveHome), cluster.nodeOf(Billing, RECEIVER)),
          (node) => node === "b"
        )
        const restart = Effect.flatMap(internals, ({ restart }) => restart("Billing", RECEIVER))
        const isQuarantined = (node: string) =>
          cluster.on(
            node,
            Effect.map(internals, ({ obstacles }) => obstacles().some(({ kind }) => kind === "quarantine"))
          )
        const move = Handoff.Handoff.use(({ move }) => move("Billing", RECEIVER, "a"))
        const [, hasRestarted] = yield* cluster.on(
          "b",
          Effect.all([move, Effect.delay(Effect.isSuccess(restart), "1 millis")], { concurrency: 2 })
        )
        yield* cluster.advance("100 millis")
        expect((yield* isQuarantined("a")) || (yield* isQuarantined("b"))).toBe(!hasRestarted)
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
