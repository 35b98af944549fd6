// Nightly only.
// The dashboard of real nodes that leave, crash and hang: it never shows old or partial data as current and complete.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import process from "node:process"
import { type Page, withChromium } from "../../support/browser.ts"
import { needing } from "../../support/needs.ts"
import { startServer, withPostgres } from "../postgres/servers.ts"
import { click, confirm, evaluate, goTo, shows, textsOf, until } from "./pageActions.ts"
import { openCluster } from "./troubledNodes.ts"

const findsAndWarns = Effect.fnUntraced(function* (page: Page) {
  yield* goTo(page, "#/processes?text=+kept-+")
  yield* shows(page, "main", "150 processes, of which this page shows 100")
  yield* click(page, "Next page")
  yield* shows(page, "main", "150 processes, of which this page shows 50")
  yield* goTo(page, "#/process/Counters/nobody")
  yield* shows(page, ".place .unknown", "not registered")

  yield* goTo(page, "#/process/Counters/kept-0")
  yield* click(page, "Restart")
  yield* confirm(page, "loses no state", "Cancel")
  yield* click(page, "Move")
  yield* confirm(page, "It stays there until the hosts of Counters or their labels change", "Move")
  yield* goTo(page, "#/process/Counters/fleeting-0")
  yield* shows(page, "#process", "fleeting-0")
  yield* click(page, "Restart")
  yield* confirm(page, "This erases its state", "Restart")
  yield* shows(page, ".timeline", "lost its state")
  yield* goTo(page, "#/events?group=moves")
  yield* until(page, `/moved from "[abc]" to "[abc]"/.test(document.querySelector("main").innerText)`)
})

const drill = Effect.fnUntraced(function* (database?: string) {
  const { a, b, page, start, ...first } = yield* openCluster({ database })
  yield* findsAndWarns(page)
  yield* goTo(page, "#/messages")
  yield* shows(page, "main table", "Add to Kept of Counters")
  assert.deepStrictEqual(yield* textsOf(page, ".partial"), [])

  yield* goTo(page, "#/processes?text=fleeting&node=c")
  yield* shows(page, "#results", "fleeting")
  assert.deepStrictEqual(new Set(yield* textsOf(page, "#results td:last-child")), new Set("c"))
  const [victim] = yield* textsOf(page, "#results a.name")
  let { c } = first
  for (let kills = 0; kills < 3; kills++) {
    yield* Effect.promise(() => c.stop("SIGKILL"))
    c = yield* start("c")
  }
  yield* shows(page, ".health:not(.ok)", `"c" is in a crash loop: it has died 3 times`)
  yield* goTo(page, "#/events?group=nodes")
  const changes =
    `[...document.querySelectorAll(".timeline a")].flatMap((one) => one.innerText.match(/(?<="c" )[dj]\\w+d/) ?? [])`
  yield* until(page, `${changes}.join(" ").startsWith("${"joined died ".repeat(3).trim()}")`)
  yield* goTo(page, "#/events?group=problems")
  yield* until(page, `/started again, and (its state is|their states are) gone/.test(document.body.innerText)`)
  yield* goTo(page, `#/process/Counters/${victim}`)
  yield* shows(page, ".timeline", "its state is gone")

  yield* Effect.promise(() => b.stop())
  for (const [hash, what] of [["#/messages", "calls"], ["#/events?group=moves", "events"], ["#/", "measurements"]]) {
    yield* goTo(page, hash!)
    yield* shows(page, ".partial", `These ${what} may lack those of b, c`)
  }
  yield* Effect.promise(() => page.show({ width: 360 }))
  yield* shows(page, "main thead", "Processes")

  process.kill(a.pid, "SIGSTOP")
  const stoppedMs = Date.now()
  yield* shows(page, ".health.critical", "The node does not respond. The data shown are old: they are from")
  assert.isBelow(Date.now() - stoppedMs, 10_000)
  const receivedAt = yield* evaluate(page, `document.querySelector(".health time").dateTime`)
  assert.closeTo(Date.parse(receivedAt), stoppedMs, 5000)
  process.kill(a.pid, "SIGCONT")
  yield* until(page, `!document.querySelector(".health").innerText.includes("are old")`)
})

needing(withChromium).describe("the dashboard shows a crash loop, lost states, partial totals and old data", () => {
  it.live("on gossip", () => drill(), 300_000)
  needing(withPostgres).live("on PostgreSQL", () => Effect.flatMap(startServer(), ({ url }) => drill(url)), 300_000)
})
