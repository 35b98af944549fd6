// Takes the picture of the README: a node's page during the demo, after the fourth node has joined.
import { spawn } from "node:child_process"
import { join } from "node:path"
import process from "node:process"
import { createInterface } from "node:readline"
import { setTimeout as sleep } from "node:timers/promises"
import type { OverviewResponse } from "../adapters/observe/responses.ts"
import { Browser } from "../test/support/browser.ts"
import { root, toolRuntime } from "./run.ts"

const runtime = toolRuntime()
const demo = spawn(runtime.command, runtime.argsFor(join(root, "examples/flights/demo.ts"), ["--look"]), {
  stdio: ["ignore", "ignore", "pipe"]
})
try {
  const address = await new Promise<string>((resolve, reject) => {
    createInterface({ input: demo.stderr }).on("line", (line) => {
      const found = /Look at the cluster at (http:\S+)/.exec(line)
      if (found !== null) resolve(found[1]!)
    })
    demo.once("exit", () => reject(new Error("The demo has ended")))
  })
  const hasJoined = async (): Promise<boolean> => {
    const { nodes } = await (await fetch(`${address}/overview`)).json() as OverviewResponse
    return nodes.some(({ node, status }) => node === "node-4" && status === "alive")
  }
  while (!await hasJoined()) await sleep(500)
  // the charts show values of every five seconds
  await sleep(6000)
  const browser = await Browser.start()
  const page = await browser.open(`${address}/`, { width: 1200, height: 860 })
  await page.until(`document.querySelector(".marks span")`)
  // the charts draw their marks in the frame after the legend
  await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))")
  await page.screenshot(join(root, "docs/public/look.png"))
  await browser.close()
} finally {
  demo.kill("SIGINT")
}
process.exit()
