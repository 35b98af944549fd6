// No name, state or error can send control characters to the operator's terminal.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { createServer } from "node:http"
import process from "node:process"
import { onTestFinished, vi } from "vitest"
import * as Cli from "@sworm/sworm/cli"
import { listen } from "../web/hosts/servers.ts"

const name = "a\u001b[31m\u009b\u202e\u007f\r\nz"

const responses: Readonly<Record<string, ReadonlyArray<unknown>>> = {
  "/sworms": [[{ sworm: name, names: 1 }]],
  "/why": [{ status: "not registered" }],
  "/state": [{ name }],
  "/call": [{ answer: { name } }],
  "/export": [{ name }, {}],
  "/lately": [[{ atMs: 0, data: { name } }]],
  "/return": [{ done: name }],
  "/forget": [{ gainedQuorum: [name] }],
  "/projections": [[]],
  "/drain": [{
    moved: 0,
    left: 1,
    stays: [{ name, detail: name }],
    duties: [{ sworm: name, kind: "vote", detail: name }]
  }]
}

/** Runs the command against a fake node, and returns its stdout and stderr. `NAME` stands for the name above. */
const outputOf = async (line: string): Promise<ReadonlyArray<string>> => {
  const { port, stop } = await listen(
    createServer(({ url }, response) =>
      response.end((responses[url!.split("?")[0]!] ?? [{}]).map((value) => JSON.stringify(value)).join("\n"))
    )
  )
  onTestFinished(() => void stop())
  vi.stubEnv("NO_COLOR", "1")
  onTestFinished(() => void vi.unstubAllEnvs())
  const output = ["", ""]
  const spies = [process.stdout, process.stderr].map((stream, index) =>
    vi.spyOn(stream, "write").mockImplementation((text, done: unknown) => {
      output[index] += String(text)
      if (typeof done === "function") done()
      return true
    })
  )
  const args = line.split(" ").map((word) => word.replace("NAME", name))
  await Effect.runPromise(Cli.main([...args, "--url", `127.0.0.1:${port}`]))
  for (const spy of spies) spy.mockRestore()
  return output
}

const printingJson = ["state get a --sworm s", "call a Get --sworm s", "export s", "events --json"]

it.for([
  ...printingJson,
  ...["restart", "end", "reset", "return", "move a"].map((action) => `${action} NAME --sworm s`),
  ...["ls", "ls --json", "events", "drain", "drain --json", "forget NAME"],
  ...["explain NAME", "state set a NAME", "projection purge NAME"]
])("sworm %s escapes control characters", async (line) => {
  const output = (await outputOf(line)).join("")
  expect(output).toContain("a\\u001b[31m\\u009b\\u202e\\u007f")
  expect(output).not.toMatch(/(?!\n)\p{Cc}|\u202e|\nz/u)
})

it.for(printingJson)("The JSON of sworm %s keeps its meaning", async (line) => {
  expect(JSON.parse((await outputOf(line))[0]!)).toMatchObject({ name })
})
