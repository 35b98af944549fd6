// Nightly only.
// The dashboard of real nodes that freeze and resume: it leads with the worst problem, and with none that has ended.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { type Page, withChromium } from "../../support/browser.ts"
import { needing } from "../../support/needs.ts"
import { click, confirm, evaluate, goTo, patiently, shows, textsOf, type, until } from "./pageActions.ts"
import { openCluster } from "./troubledNodes.ts"

const TIMEOUT_MS = 600_000
/** Longer than the pause after which rebalancing checks a process that has arrived away from its home. */
const LATE_ROUND = "35 seconds"

const signal = (name: "SIGSTOP" | "SIGCONT", ...nodes: ReadonlyArray<{ readonly pid: number }>) =>
  Effect.sync(() => nodes.forEach(({ pid }) => process.kill(pid, name)))

const screenshot = (page: Page, name: string) =>
  Effect.promise(() => page.screenshot(join(tmpdir(), "sworm-page", `${name}.png`)))

needing(withChromium).describe("the dashboard", () => {
  it.live(
    "leads with a stopped sworm, and lists its warning apart once the sworm runs again",
    () =>
      Effect.gen(function* () {
        const { b, c, page } = yield* openCluster({ isBusy: true })
        yield* until(page, `/b alive [1-9]/.test(document.querySelector("tbody").innerText.replace(/\\s+/g, " "))`)
        yield* signal("SIGSTOP", b, c)
        for (const id of "bc") yield* patiently(shows(page, "tbody", `${id} dead`))
        const rows = yield* textsOf(page, "tbody tr:has(.critical)")
        assert.deepStrictEqual(rows.map((row) => row.replace(/\s+/g, " ")), [
          "b dead – – – – 0 –",
          "c dead – – – – 0 –"
        ])
        yield* shows(page, ".health.critical [role=status]", `✕ "Counters" has lost its majority`)
        yield* shows(page, ".health .remedy", "What to do: restore the network")
        yield* until(page, `parseFloat(document.querySelector(".chart .line-2 b").innerText) > 0`)
        yield* until(page, `parseFloat(document.querySelector("tbody tr:last-child").cells[3].innerText) > 0`)
        yield* screenshot(page, "stopped")
        yield* goTo(page, "#/node/b")
        yield* shows(page, ".chart", "handled – failed –")

        yield* evaluate(page, `document.querySelector("[role=search] input").focus()`)
        yield* type(page, "kept-149")
        yield* shows(page, "#results", "kept-149 Kept Counters waiting")
        yield* screenshot(page, "waiting")
        yield* click(page, "kept-149")
        yield* shows(page, ".place", "waiting")

        yield* signal("SIGCONT", b, c)
        yield* goTo(page, "#/")
        yield* patiently(until(page, `document.querySelector(".health.ok p")?.innerText === "✓ All is well"`))
        yield* evaluate(page, `document.querySelectorAll(".health details").forEach((one) => one.open = true)`)
        assert.deepStrictEqual(yield* textsOf(page, ".health .problems"), [])
        const warnings = (yield* textsOf(page, ".health .past li")).join("\n")
        assert.match(warnings, /\d\d:\d\d:\d\d\s+On "a".*: "Counters" has lost its majority/)
        assert.notInclude(warnings, "sworm forget")
        yield* screenshot(page, "resumed")
        yield* Effect.promise(() => page.show({ width: 360, dark: true }))
        yield* until(page, `document.documentElement.scrollWidth <= 360`)
        yield* screenshot(page, "resumed-narrow")
      }),
    TIMEOUT_MS
  )

  it.live("shows lost states in the banner, and each death of a node", () =>
    Effect.gen(function* () {
      const { c, page } = yield* openCluster()
      yield* goTo(page, "#/events?group=nodes")
      const changes = `[...document.querySelectorAll(".timeline a")]` +
        `.flatMap((one) => one.innerText.match(/(?<="c" )(?:died|joined).*/) ?? []).join()`
      yield* signal("SIGSTOP", c)
      yield* patiently(shows(page, ".health [role=status]", "Node c is dead"))
      yield* patiently(shows(page, ".health .losses", `states were lost in the last 10 minutes, such as that of "flee`))
      yield* screenshot(page, "lost-states")
      yield* signal("SIGCONT", c)
      yield* until(page, `${changes}.startsWith("joined,died")`)
      yield* signal("SIGSTOP", c)
      yield* patiently(until(page, `${changes}.startsWith("died,joined,died")`))
      yield* screenshot(page, "deaths")
      yield* signal("SIGCONT", c)
      yield* patiently(shows(page, ".health.warning", "states were lost"))
    }), TIMEOUT_MS)

  it.live("moves a process to the node that the prompt has named, where it stays", () =>
    Effect.gen(function* () {
      const { page } = yield* openCluster()
      yield* goTo(page, "#/process/Counters/kept-0")
      yield* shows(page, "main", "of 3 that host")
      const [target, other] = yield* evaluate<Array<string>>(
        page,
        `[...document.querySelector(".actions select").options].map(({ value }) => value)`
      )
      yield* click(page, "Move")
      // Another operator moves the process while the prompt is open.
      for (const node of [other, target]) {
        const body = JSON.stringify({ sworm: "Counters", name: "kept-0", node })
        const request = { method: "POST", headers: { "content-type": "application/json" }, body }
        assert.isTrue(yield* evaluate<boolean>(page, `fetch("move", ${JSON.stringify(request)}).then(({ ok }) => ok)`))
        yield* shows(page, ".place", `running on ${node}`)
      }
      yield* screenshot(page, "move")
      yield* confirm(page, `Move kept-0 to ${target}? It stays there until the hosts of Counters`, "Move")
      yield* Effect.sleep(LATE_ROUND)
      yield* shows(page, ".place", `running on ${target}`)
      yield* shows(page, "main", `it was moved to "${target}" manually`)
      assert.deepStrictEqual(yield* textsOf(page, ".error"), [])
    }), TIMEOUT_MS)
})
