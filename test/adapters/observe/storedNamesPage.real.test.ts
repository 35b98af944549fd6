// Nightly only.
// Sleeping processes on the dashboard.
import { assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { Browser, withChromium } from "../../support/browser.ts"
import { needing } from "../../support/needs.ts"
import { startAsleep } from "./sleepingRooms.ts"

describe("sleeping processes", () => {
  needing(withChromium).live(
    "are found on the dashboard, which says that their next message wakes them",
    () =>
      Effect.gen(function* () {
        const { address, inMemory } = yield* startAsleep("room-1", "tower")
        const browser = yield* Effect.acquireRelease(
          Effect.promise(() => Browser.start()),
          (browser) => Effect.promise(() => browser.close())
        )
        const page = yield* Effect.promise(() => browser.open(`http://${address}/#/processes?text=room&sworm=Rooms`))
        const shows = (text: RegExp) =>
          Effect.promise(() => page.until(`${text}.test(document.querySelector("main").innerText)`))
        yield* shows(/1 process\s[^]*room-hall\s+Hall\s+Rooms\s+here\s+Asleep in Rooms\s+room-1$/)
        yield* shows(/Rooms \(1 in memory, 2 asleep\)/)
        yield* Effect.promise(() => page.show({ width: 280 }))
        yield* Effect.promise(() => page.until(`document.querySelector("select").getBoundingClientRect().right < 280`))
        yield* Effect.promise(() => page.evaluate(`document.querySelector("main li a").click()`))
        yield* shows(/its next message wakes it/)
        yield* Effect.promise(() => page.evaluate(`document.querySelector("nav a").click()`))
        yield* shows(/2 processes are asleep/)
        yield* Effect.promise(() => page.evaluate(`document.querySelector("main .hint a").click()`))
        yield* shows(/Asleep in Rooms\s+room-1\s+tower$/)
        assert.strictEqual(yield* inMemory, "room-hall", "nothing has woken")
        assert.deepStrictEqual(page.errors, [])
      }),
    120_000
  )
})
