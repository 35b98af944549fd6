// However a program runs its node, the node hands its processes over before a signal ends the program.
import { describe, expect, onTestFinished } from "vitest"
import { Effect, Option } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Membership, Transport } from "../../../mod.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { orUndefined } from "../../../src/util/orUndefined.ts"
import { freePort, until } from "../../examples/server.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { Counter, Counters, countersRecording } from "./signalledSworm.ts"

const PROGRAM = fileURLToPath(new URL("signalled.ts", import.meta.url))

/** Returns the command that runs the program, given the runtime's command. */
type Launch = (command: ReadonlyArray<string>) => ReadonlyArray<string>

/** `script` gives the program a terminal, which closes when `script` is killed. */
const inTerminal: Launch = (command) => {
  const line = `exec ${command.map((word) => JSON.stringify(word)).join(" ")}`
  return ["script", "--quiet", "--command", line, "/dev/null"]
}

/** Starts a node in this program, and a second node in a child program, where the counter runs. */
const startPair = async (way: string, launch: Launch = (command) => command) => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-signals-"))
  const file = join(folder, "progress")
  writeFileSync(file, "")
  const listen = `127.0.0.1:${await freePort()}`
  const peer = await Setup.startWithoutDatabase(countersRecording(() => {}), { listen, signals: false })
  const closeReasons: Array<string> = []
  const transport = Option.getOrThrow(await peer.run(Effect.serviceOption(Transport.Transport)))
  transport.subscribe({ up: () => {}, down: (_, reason) => void closeReasons.push(reason), unreachable: () => {} })
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  const [program, ...args] = launch([command, ...argsFor(PROGRAM, [way, listen, file])])
  const child = spawn(program!, args)
  let [output, pid] = ["", child.pid!]
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output += data)
  const ended = once(child, "close").then(([code, signal]) => signal ?? code)
  onTestFinished(async () => {
    for (const id of [pid, child.pid!]) orUndefined(() => process.kill(id, "SIGKILL"))
    await peer.close()
    rmSync(folder, { recursive: true })
  })
  const progress = (): string => readFileSync(file, "utf8")
  const recorded = (event: string) => until(event, () => progress().includes(event), () => progress() + output)
  await recorded("ready")
  pid = Number(/ready (\d+)/.exec(progress())![1])
  const expectHandoff = async (): Promise<void> => {
    await recorded("Moved")
    let status: string | undefined
    while (status !== "left" && status !== "dead") {
      await new Promise((resolve) => setTimeout(resolve, 20))
      const members = await peer.run(Membership.Membership.use(({ members }) => members))
      status = members.find(({ id }) => id === "child")?.status ?? "left"
    }
    expect([status, await peer.sworm(Counters).client(Counter, "one").Add()], output).toEqual(["left", 2])
    // A program that exits with open connections may reset them, and the peer would then lose the announcement.
    await until("the end of the connection", () => transport.peers().length === 0, () => output)
    expect(closeReasons).toContain("the node is leaving")
  }
  const signal = (name: string): void => void process.kill(pid, name)
  return { closeTerminal: () => child.kill("SIGKILL"), ended, expectHandoff, progress, recorded, signal }
}

describe("a signal", () => {
  const { it } = needing(onLinux)
  const cases = [
    ["start", "SIGTERM", 0],
    ["start", "SIGINT", 0],
    ["a script that fails", "SIGTERM", 1],
    ["runPromise", "SIGINT", 130],
    ["an effect that fails", "SIGTERM", 143],
    ["ManagedRuntime", "SIGTERM", 143],
    ["its own layers", "SIGTERM", 143],
    ["two backends on one transport", "SIGTERM", 143]
  ] as const
  for (const [way, name, code] of cases) {
    it(`${name} ends a program with ${way} after the handoff, with code ${code}`, async () => {
      const { ended, expectHandoff, signal } = await startPair(way)
      signal(name)
      expect(await ended).toBe(code)
      await expectHandoff()
    })
  }

  it("is left to the program's own listener, and closes the node once that listener is gone", async () => {
    const { ended, expectHandoff, progress, recorded, signal } = await startPair("its own listener")
    signal("SIGTERM")
    await recorded("handled")
    expect(progress()).toContain("handled while alive")
    signal("SIGTERM")
    expect(await ended).toBe(0)
    await expectHandoff()
  })

  it("kills a program with signals: false", async () => {
    const { ended, signal } = await startPair("signals: false")
    signal("SIGTERM")
    expect(await ended).toBe("SIGTERM")
  })
})

describe("a terminal that closes", () => {
  const hasScript = process.platform === "linux" && spawnSync("script", ["--version"]).status === 0
  const { it } = needing(onLinux, { isMet: hasScript, otherwise: "needs the command script" })
  for (const way of ["start", "Setup.runMain", "Effect's runMain"]) {
    it(`ends a program with ${way} after the handoff`, async () => {
      const { closeTerminal, expectHandoff } = await startPair(way, inTerminal)
      closeTerminal()
      await expectHandoff()
    })
  }
})

describe("SIGHUP without a terminal", () => {
  const { it } = needing(onLinux)
  const underNohup: Launch = (command) => ["nohup", ...command]

  if (currentRuntimeName !== "bun") {
    for (const [way, code] of [["start", 0], ["Setup.runMain", 0], ["runPromise", 129]] as const) {
      it(`ends a program with ${way} after the handoff, even under nohup`, async () => {
        const { ended, expectHandoff, signal } = await startPair(way, underNohup)
        signal("SIGHUP")
        expect(await ended).toBe(code)
        await expectHandoff()
      })
    }
  } else {
    it("is left to nohup", async () => {
      const { ended, signal } = await startPair("runPromise", underNohup)
      signal("SIGHUP")
      signal("SIGTERM")
      // The exit code names the signal that has begun the shutdown.
      expect(await ended).toBe(143)
    })
  }

  it("is left to the program's own listener, even with Setup.runMain", async () => {
    const { ended, expectHandoff, progress, recorded, signal } = await startPair("a listener that reloads")
    signal("SIGHUP")
    await recorded("reloaded")
    expect(progress()).not.toContain("interrupted")
    signal("SIGTERM")
    expect(await ended).toBe(0)
    await expectHandoff()
  })
})
