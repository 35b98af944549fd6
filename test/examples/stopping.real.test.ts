// Nightly only.
// The examples that start several nodes let them leave, even where a signal would kill the nodes, as on Windows.
import { expect, it } from "vitest"
import { freePort, Server } from "./server.ts"

const env = { NODE_OPTIONS: `--import ${new URL("../support/killsAsOnWindows.mjs", import.meta.url)}` }

const start = async (example: string): Promise<Server> =>
  new Server(env, `${example}/main.ts`, String(await freePort(1, 2, 1000, 1001, 1002)))

it.each([["room", 3], ["auction", 2]])("the nodes of the %s example leave gracefully", async (example, nodes) => {
  const server = await start(example)
  await server.says(new RegExp(`(is ready.*){${nodes}}`, "s"))
  expect(await server.stop(), server.output).toBe(0)
  await server.says(new RegExp(`(has left the cluster.*){${nodes}}`, "s"))
})

it("nodes that are still loading when the example stops don't keep running", async () => {
  const server = await start("auction")
  await server.says(/Log in/)
  expect(await server.stop(), server.output).toBe(0)
})
