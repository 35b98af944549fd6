// An instance that has been through one conflict meets another instance again.
import { expect, it } from "vitest"
import { JournalCluster, unreadableOn } from "./journals.ts"

/** Outlasts everything that the nodes remember about a finished conflict. */
const LONG_MS = 70_000

it("an instance whose state only its own node can read keeps that state, and gets the other side's changes", async () => {
  const cluster = await new JournalCluster({ merges: true }).open("a", "b")
  await cluster.write("a", unreadableOn("b"))
  for (const line of ["first", "second"]) {
    await cluster.split(["a"], ["b"])
    await cluster.write("b", line)
    await cluster.reunite()
    await cluster.pass(LONG_MS)
  }
  expect([await cluster.read("a"), cluster.losses]).toEqual([[unreadableOn("b"), "first", "second"], []])
})

it.each([["b", "b", "b"], ["a", "a", "a"], ["b", "a", "c"]])(
  "each change of both sides is merged once, if the nodes %s, %s and %s are cut off in turn",
  async (...cutOff) => {
    const nodes = ["a", "b", "c"]
    const cluster = await new JournalCluster({ merges: true }).open(...nodes)
    const written: Array<string> = []
    for (const [round, node] of cutOff.entries()) {
      const others = nodes.filter((other) => other !== node)
      await cluster.split([node], others)
      for (const writer of [node, others[0]!]) {
        written.push(`${round} on ${writer}`)
        await cluster.write(writer, written.at(-1)!)
      }
      await cluster.reunite()
    }
    expect([(await cluster.read("a")).toSorted(), cluster.losses]).toEqual([written.toSorted(), []])
  }
)
