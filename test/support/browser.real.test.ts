// Nightly only.
// The browser that tests use distinguishes a bad page from a good one.
import type { AddressInfo } from "node:net"
import { createServer } from "node:http"
import { afterAll, assert, beforeAll, it } from "vitest"
import { Browser, withChromium } from "./browser.ts"
import { needing } from "./needs.ts"

const head = `<!doctype html><link rel="icon" href="data:,">`
const phone = `<meta name="viewport" content="width=device-width">`
const pages: Readonly<Record<string, string>> = {
  "/good": `${head}${phone}<p>text</p>`,
  "/small": `${head}<p>a phone shows it as if it were wide</p>`,
  "/bad": `${head}${phone}<p id="wide" style="width: 600px">text</p><img src="/none">
    <script>console.error("said", 7); setTimeout(() => { throw new Error("thrown") })</script>`
}

needing(withChromium).describe("the check of a page in Chromium", () => {
  const server = createServer(({ url = "" }, response) => {
    const page = pages[url]
    response.writeHead(page === undefined ? 404 : 200, { "content-type": "text/html" }).end(page)
  })
  let browser: Browser
  let address: string
  beforeAll(async () => {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    browser = await Browser.start()
  }, 60_000)
  afterAll(async () => {
    await browser?.close()
    server.close().closeAllConnections()
  })

  it("finds no error in a good page that fits the screen", async () => {
    const page = await browser.open(`${address}/good`, { width: 390, dark: true })
    assert.strictEqual(await page.evaluate("innerWidth"), 390)
    assert.isTrue(await page.evaluate(`matchMedia("(prefers-color-scheme: dark)").matches`))
    assert.deepStrictEqual([page.errors, await page.overflow()], [[], []])
    assert.deepStrictEqual(page.requests, [`${address}/good`])
  })

  it("reports errors, failed requests and parts that don't fit", async () => {
    const page = await browser.open(`${address}/bad`, { width: 390 })
    for (const part of ["said 7", "Error: thrown", "404"]) {
      for (const since = Date.now(); !page.errors.some((error) => error.includes(part));) {
        assert.isBelow(Date.now() - since, 10_000, `never: ${part} in ${page.errors.join("\n")}`)
        await page.evaluate("new Promise(requestAnimationFrame)")
      }
    }
    assert.include((await page.overflow())[0], `id="wide"`)
    await page.show({ width: 1280 })
    assert.deepStrictEqual(await page.overflow(), [])
    const small = await browser.open(`${address}/small`, { width: 390 })
    assert.notDeepEqual(await small.overflow(), [])
    const failed = await page.evaluate("nothing").catch(String)
    assert.include(failed, "nothing is not defined")
  })
})
