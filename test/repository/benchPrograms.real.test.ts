// Nightly only.
// The helper programs of the benchmarks: runtimes that take turns, and the proxy that delays a database.
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { type AddressInfo, connect, createServer } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest"
import { startDelayingProxy } from "../../bench/stored/distant.ts"
import { type Program, runInTurns } from "../../bench/turns.ts"
import { runScript } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime, findRuntimes, type Runtime } from "../../scripts/runtimes.ts"

it("the benchmark lists its options for --help", async () => {
  const { code, output } = await runScript("bench/run.ts", ["--help"], { capture: true })
  expect(code, output).toBe(0)
  for (const option of ["--only", "--runtime", "--save"]) expect(output).toContain(`\n  ${option}`)
}, 60_000)

describe("benchmark programs that take turns", { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-turns-"))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))
  // the program prints each argument in a turn of its own
  const script = join(folder, "steps.mjs")
  writeFileSync(
    script,
    `import process from "node:process"
     import { followTurns } from "${new URL("../../bench/turns.ts", import.meta.url)}"
     const nextTurn = followTurns()
     for (const step of process.argv.slice(2)) {
       if (step === "fail") process.exit(3)
       if (step === "throw") throw new Error("out of " + "order")
       if (step === "hang") await new Promise(() => {})
       console.log(step)
       await nextTurn()
     }
     process.exit()`
  )
  const current = findRuntime(currentRuntimeName)!
  const programOf = (log: Array<string>, steps: ReadonlyArray<string>, runtime: Runtime = current): Program => ({
    command: runtime.command,
    args: runtime.argsFor(script, steps),
    limitMs: 60_000,
    onLine: (text) => log.push(text),
    onFailure: (reason) => log.push(reason)
  })

  it("alternate on all runtimes", async () => {
    const log: Array<string> = []
    const runtimes: ReadonlyArray<Runtime> = Object.values(findRuntimes())
    const rounds = [1, 2, 3]
    await runInTurns(runtimes.map((one) => programOf(log, rounds.map((round) => `${one.name} ${round}`), one)))
    expect(log).toEqual(rounds.flatMap((round) => runtimes.map(({ name }) => `${name} ${round}`)))
  })

  it("continue if one of them fails or can't start", async () => {
    const log: Array<string> = []
    const missing = { ...programOf(log, []), command: join(folder, "missing") }
    await runInTurns([programOf(log, ["a1", "fail"]), missing, programOf(log, ["b1", "b2", "b3"])])
    expect(log).toEqual(["a1", expect.stringContaining("ENOENT"), "b1", "ended with code 3", "b2", "b3"])
  })

  it("pass on their stderr before their failure is reported", async () => {
    const log: Array<string> = []
    await runInTurns([programOf(log, ["throw"])])
    expect(log.join("\n")).toMatch(/out of order.*ended with code 1$/s)
  })

  it("are ended at their time limit, which counts only their own turns", async () => {
    const log: Array<string> = []
    let now = 0
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now)
    onTestFinished(() => clock.mockRestore())
    const slow = { ...programOf(log, ["a1", "hang"]), onLine: () => now += 60_000 }
    await runInTurns([programOf(log, ["b1", "b2", "b3"]), slow])
    expect(log).toEqual(["b1", "b2", "was ended at its time limit, after 60 s", "b3"])
  })

  it("are ended at the deadline", async () => {
    const log: Array<string> = []
    await runInTurns([programOf(log, ["hang"])], performance.now())
    expect(log).toEqual([expect.stringContaining("was ended at its time limit")])
  })
})

it("the delaying proxy passes on each reply, and none before its time", async () => {
  const echo = createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(0, "127.0.0.1")
  await once(echo, "listening")
  const delayMs = 50
  const proxy = await startDelayingProxy(`postgres://127.0.0.1:${(echo.address() as AddressInfo).port}`, delayMs)
  const client = connect(Number(new URL(proxy.url).port), "127.0.0.1")
  onTestFinished(() => {
    client.destroy()
    proxy.end()
    echo.close()
  })
  for (const request of ["one", "two", "three"]) {
    const since = performance.now()
    client.write(request)
    expect(`${await once(client, "data")}`).toBe(request)
    expect(performance.now() - since).toBeGreaterThanOrEqual(delayMs)
  }
}, 60_000)
