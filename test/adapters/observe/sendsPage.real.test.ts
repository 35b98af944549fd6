// Nightly only.
// Pending and returned sends on the dashboard.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { Browser, withChromium } from "../../support/browser.ts"
import { timeout_ms } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { EVIL, Payer, withSends } from "./payers.ts"

needing(withChromium).live("the page of a process lists its sends, with names as text", () =>
  Effect.gen(function* () {
    const { address, payers } = yield* withSends
    const browser = yield* Effect.acquireRelease(
      Effect.promise(() => Browser.start()),
      (browser) => Effect.promise(() => browser.close())
    )
    const page = yield* Effect.promise(() => browser.open(`http://${address}/#/process/Payers/ada`))
    // a receiver soon forgets a sender that is done
    yield* Effect.forkScoped(Effect.forever(Effect.delay(payers.client(Payer, "ada").Pay({ to: ["ada"] }), 1000)))
    yield* Effect.promise(async () => {
      const shown = ["pending sends", `Credit to ${EVIL}`, "1 sender on record", `send Credit to "nobody" came back`]
      await page.until(`${JSON.stringify(shown)}.every((text) => document.body.textContent.includes(text))`)
      assert.strictEqual(await page.evaluate("document.querySelectorAll('main img').length"), 0)
      await page.screenshot(join(tmpdir(), "sworm-page", "sends.png"))
      await page.show({ width: 360 })
      assert.deepStrictEqual(await page.overflow(), [])
    })
  }), timeout_ms)
