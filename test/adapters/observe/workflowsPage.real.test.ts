// Nightly only.
// Executions of workflows on the dashboard.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Browser, withChromium } from "../../support/browser.ts"
import { timeout_ms } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { EVIL, withOrders } from "./orders.ts"

needing(withChromium).live(
  "the dashboard lists executions, and shows the steps of one with their names as text",
  () =>
    Effect.gen(function* () {
      const { address, ids } = yield* withOrders()
      const browser = yield* Effect.acquireRelease(
        Effect.promise(() => Browser.start()),
        (browser) => Effect.promise(() => browser.close())
      )
      yield* Effect.promise(async () => {
        const page = await browser.open(`http://${address}/#/workflows`)
        const shows = async (name: string, ...texts: ReadonlyArray<string>): Promise<void> => {
          await page.until(
            `${
              JSON.stringify(texts)
            }.every((text) => document.querySelector("main :is(table, .steps)")?.textContent.includes(text))`
          )
          assert.strictEqual(await page.evaluate("document.querySelectorAll('main img').length"), 0)
          await page.screenshot(join(tmpdir(), "sworm-page", `${name}.png`))
          await page.show({ width: 360 })
          assert.deepStrictEqual(await page.overflow(), [], name)
          await page.screenshot(join(tmpdir(), "sworm-page", `${name}-phone.png`))
          await page.show({})
        }
        const click = (text: string) =>
          page.evaluate(`[...document.links].find((link) => link.textContent === "${text}").click()`)
        await shows("executions", "done", ids.stuck, ids.waiting, EVIL)
        await click("1 Suspended")
        await page.until(`document.querySelectorAll("main tbody tr").length === 1`)
        await click(ids.waiting)
        await shows("execution", EVIL, "succeeded", "Approval", "waiting")
        await page.evaluate("history.back()")
        await page.until(`document.querySelector("input[name=key]") !== null`)
        await page.evaluate(
          `Object.assign(document.querySelector("input[name=key]"), { value: "waiting" }).form.requestSubmit()`
        )
        await shows("execution", "Approval", "waiting")
        assert.deepStrictEqual(page.errors, [])
      })
    }),
  timeout_ms
)
