// Nightly only.
// What each fault loses of a state: further seeds of `lossTable.long.test.ts`, and faults during moves and calls.
import { assert, describe, it } from "@effect/vitest"
import { Exit, Option } from "effect"
import { TIMEOUT_MS } from "../../support.ts"
import { ALL, Always, Anew, any, cells, IDS, Often, Story, types } from "./lossStories.ts"

describe("[D6] no more state is lost than documented", { timeout: TIMEOUT_MS }, () => {
  for (const { check, title } of cells) {
    it(`after a fault (${title})`, async () => {
      for (const seed of [2, 3, 4]) await check(seed)
    })
  }

  it.each(types.map((type) => [type.name, type] as const))(
    "with a move whose target is lost before it serves: %s",
    async (_, type) => {
      for (let afterMs = 0; afterMs < 36; afterMs += 2) {
        const story = await Story.of(type, 1 + afterMs)
        const move = story.move()
        await story.cluster.pass(afterMs)
        const serves = move.exit !== undefined || story.serves(story.target)
        story.crash(story.target)
        const left = await story.left()
        // a type without a state may have started afresh; a process that has moved ends with its new node
        if (type === Anew) assert.oneOf(left.length, [0, 2])
        else if (!serves) assert.deepStrictEqual(left, ALL, `after ${afterMs} ms`)
      }
    }
  )

  it.each(types.map((type) => [type.name, type] as const))(
    "with a call in flight at the loss of its node: %s",
    async (_, type) => {
      const story = await Story.of(type, 1)
      const { asked, source, cluster } = story
      const call = cluster.begin(asked, (ledgers) => ledgers.client(any(type), "one").Slow({ millis: 200 }))
      await cluster.pass(100)
      story.crash(source)
      const exit = await cluster.ended(call)
      if (type === Always) {
        assert.deepStrictEqual(exit, Exit.succeed(3))
        return assert.deepStrictEqual(await story.left(), [...ALL, "slow"])
      }
      const error = Option.getOrThrow(Exit.findErrorOption(exit))
      assert.strictEqual(error.reason, "OutcomeUnknown")
    }
  )

  it.each(types.map((type) => [type.name, type] as const))(
    "with a partition, which loses only what resolveConflict leaves out: %s",
    async (_, type) => {
      const story = await Story.of(type, 1)
      const { replicas, source, target, cluster } = story
      const others = IDS.filter((id) => id !== source)
      await cluster.part([source], others)
      await cluster.until("both sides have it", () => cluster.running().length === 2)
      assert.deepStrictEqual(
        await cluster.get(target, (ledgers) => ledgers.client(any(type), "one").Add({ op: "theirs" })),
        replicas.length === 0 ? 1 : type === Often ? 2 : 3
      )
      await cluster.heal()
      const left = await story.left()
      // without a merge: the surviving copy has continued from all that the other had acknowledged
      if (type !== Always) assert.strictEqual(left.at(-1), "resolved")
      assert.includeMembers([...left], [...ALL, "theirs"])
    }
  )
})
