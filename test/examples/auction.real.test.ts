// Nightly only.
// The auction example, started by its command, with its page in Chromium. auctionSale.long.test.ts has the sale in virtual time.
import { assert, it, onTestFinished } from "vitest"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { Browser, type Page, type View, withChromium } from "../support/browser.ts"
import { needing, onNode } from "../support/needs.ts"
import { freePort, Server } from "./server.ts"

const LIMIT = 180_000

/** Fills in the form below an element, and submits it. */
const submit = async (page: Page, below: string, fields: Readonly<Record<string, string>>): Promise<void> => {
  await page.until(`document.querySelector("${below} form button:enabled")`)
  for (const [name, value] of Object.entries(fields)) {
    await page.evaluate(`document.querySelector("${below} [name=${name}]").select()`)
    await page.type(value)
  }
  await page.evaluate(`document.querySelector("${below} form button").click()`)
}

const shows = (page: Page, within: string, text: string): Promise<void> =>
  page.until(`document.querySelector("${within}")?.innerText.includes(${JSON.stringify(text)})`)

needing(onNode, withChromium).describe("examples/auction", () => {
  it("charges the winner once and pays the seller once, though all nodes are killed after the bid", async () => {
    const folder = mkdtempSync(join(tmpdir(), "auction-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, "auction.db")
    const port = await freePort(1, 2, 1000, 1001)
    const url = `http://127.0.0.1:${port}`
    const house = new Server("auction/main.ts", String(port), file)
    onTestFinished(async () => void await house.stop(), LIMIT)
    const processOf = async (port: number): Promise<number> =>
      Number((await house.says(new RegExp(`:${port} is open \\(process (\\d+)\\)`)))[1])
    const nodes = [await processOf(port), await processOf(port + 1)]
    await house.says(/\b2 nodes\b/)

    const browser = await Browser.start()
    onTestFinished(() => browser.close(), LIMIT)
    const logIn = async (user: string, view: View): Promise<Page> => {
      const page = await browser.open(url, view)
      await page.until(`document.querySelector("#login")`)
      await page.screenshot(`.reports/auction-login-${user}.png`)
      await submit(page, "#login", { user })
      await shows(page, "#wallet", "€100.00")
      return page
    }
    const sam = await logIn("sam", {})
    const ada = await logIn("ada", { width: 390, height: 1100, dark: true })

    for (const [title, seconds] of [["Clock".repeat(12), "3600"], ["A blue vase", "3"]] as const) {
      await submit(sam, "#offer", { title, seconds })
      for (const page of [sam, ada]) await shows(page, "article", title)
    }
    await submit(sam, "article + article", { euros: "7" })
    await shows(sam, "article + article", "This lot is your own")
    await submit(ada, "article + article", { euros: "7" })
    await shows(sam, "article + article", "€7.00")
    await ada.until(`document.querySelector("article + article input").value === ""`)
    await submit(ada, "article + article", { euros: "5" })
    await shows(ada, "article + article", "Bid more than €7.00")
    await submit(ada, "article", { euros: "12.5" })
    await shows(sam, "article", "€12.50")
    assert.deepStrictEqual([...sam.errors, ...ada.errors], [])

    for (const id of nodes) process.kill(id, "SIGKILL")
    await shows(ada, "#wallet", "Reconnecting")
    const back = new Server("auction/node.ts", file, `http://127.0.0.1:${port + 2}`, String(port))
    onTestFinished(async () => void await back.stop(), LIMIT)
    await house.says(/paid before/)
    for (const page of [sam, ada]) await shows(page, "article + article", "Sold to ada; paid to sam's bank")
    await shows(ada, "#wallet", "€87.50")
    assert.strictEqual(await ada.evaluate(`document.querySelectorAll("#wallet li").length`), 1)
    assert.deepStrictEqual(house.output.match(/\d+ cents to \w+: paid,/g), ["1250 cents to sam: paid,"])

    for (const [name, page] of Object.entries({ wide: sam, narrow: ada })) {
      await page.screenshot(`.reports/auction-${name}.png`)
      assert.deepStrictEqual(await page.overflow(), [], name)
    }

    const headers = { authorization: await sam.evaluate<string>(`sessionStorage.getItem("token")`) }
    assert.strictEqual((await fetch(`${url}/api/Wallet/ada/Statement`, { headers })).status, 403, "another's wallet")
    assert.strictEqual((await fetch(`${url}/api/LatestLots/open/LatestLots`)).status, 403, "without a login")
    assert.strictEqual((await fetch(`${url}/login`, { method: "POST", body: `{"user":"a.b"}` })).status, 400)
  }, LIMIT)
})
