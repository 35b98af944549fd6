/**
 * Workflows on Temporal's development server, with a SQLite file that flushes each commit. That server is not how Temporal is
 * deployed. Client and worker share this program, as on Sworm's side.
 */
import { Effect } from "effect"
import { spawn, spawnSync } from "node:child_process"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { freePort } from "../../test/cluster/proxy.ts"
import { until } from "../cluster/nodes.ts"
import { notify } from "../logs.ts"
import { endAtExit, folderOnDisk } from "../stored/disk.ts"
import { CALLERS } from "../stored/load.ts"
import { load } from "./packages.ts"

/** Runs an execution of `steps` activities, each with a result of `bytes`. Returns the length of all results. */
export type Execute = (payload: Readonly<Record<"id" | "steps" | "bytes", number>>) => Promise<unknown>

export interface Temporal {
  /** Each step is stored, and goes through the server, so it could run on another machine. */
  readonly withActivities: Execute
  /** Steps run in the worker, as Sworm's do, but are not stored one by one. */
  readonly withLocalActivities: Execute
}

interface WorkerPackage {
  readonly DefaultLogger: new (level: string) => object
  readonly Runtime: { readonly install: (options: object) => void }
  readonly NativeConnection: {
    readonly connect: (options: object) => Promise<object>
  }
  readonly Worker: {
    readonly create: (options: object) => Promise<{ readonly run: () => Promise<void> }>
  }
}

interface ClientPackage {
  readonly Client: new (options: object) => {
    readonly workflow: {
      readonly execute: (type: string, options: object) => Promise<unknown>
    }
  }
}

/** Eager starts save Temporal round trips, and no rate limit may decide the result. */
const SETTINGS: ReadonlyArray<string> = [
  "frontend.enableServerVersionCheck=false",
  "system.enableActivityEagerExecution=true",
  "system.enableEagerWorkflowStart=true",
  "matching.numTaskqueueReadPartitions=1",
  "matching.numTaskqueueWritePartitions=1",
  ...["frontend.rps", "frontend.namespaceRPS", "history.rps", "matching.rps"]
    .map((key) => `${key}=100000`),
  ...["transfer", "timer", "visibility"].map((queue) => `history.${queue}ProcessorMaxPollRPS=1000`)
]

const env = { ...process.env, TEMPORAL_VERSION_CHECK_DISABLED: "1" }

const succeeds = (...args: ReadonlyArray<string>): boolean => spawnSync("temporal", args, { env }).status === 0

/** Starts the server, until this program ends. Returns its address. */
const startServer = async (): Promise<string> => {
  const port = await Effect.runPromise(freePort)
  const server = spawn("temporal", [
    ...["server", "start-dev", "--headless", "--ip", "127.0.0.1", "--port", `${port}`, "--log-level", "never"],
    ...["--db-filename", join(folderOnDisk(), "temporal.db")],
    ...["--sqlite-pragma", "journal_mode=WAL", "--sqlite-pragma", "synchronous=FULL"],
    ...SETTINGS.flatMap((setting) => ["--dynamic-config-value", setting])
  ], { stdio: ["ignore", "ignore", "inherit"], env })
  endAtExit(() => void server.kill("SIGKILL"))
  const address = `127.0.0.1:${port}`
  const isUp = (): Promise<boolean> =>
    Promise.resolve(succeeds("operator", "namespace", "describe", "-n", "default", "--address", address))
  if (await until(isUp, 60_000) === undefined) {
    throw new Error("Temporal's server has not started within a minute")
  }
  return address
}

/** Returns `undefined` if Temporal is not installed, or can't run here. */
export const startTemporal = async (): Promise<Temporal | undefined> => {
  if (currentRuntimeName !== "node" || !succeeds("--version")) {
    notify("Temporal's yardsticks are left out: they need Node, and `temporal` in the PATH")
    return undefined
  }
  const [workers, clients] = [
    load<WorkerPackage>("@temporalio/worker"),
    load<ClientPackage>("@temporalio/client")
  ]
  if (workers === undefined || clients === undefined) return undefined
  workers.Runtime.install({ logger: new workers.DefaultLogger("ERROR"), shutdownSignals: [] })
  const connection = await workers.NativeConnection.connect({ address: await startServer() })
  const taskQueue = "steps"
  const worker = await workers.Worker.create({
    connection,
    taskQueue,
    workflowsPath: fileURLToPath(new URL("../peers/temporalSteps.cjs", import.meta.url)),
    activities: { step: (bytes: number) => Promise.resolve("x".repeat(bytes)) },
    maxCachedWorkflows: 10 * CALLERS,
    maxConcurrentWorkflowTaskExecutions: 2 * CALLERS,
    maxConcurrentActivityTaskExecutions: 2 * CALLERS,
    maxConcurrentLocalActivityExecutions: 2 * CALLERS,
    maxConcurrentWorkflowTaskPolls: 20,
    maxConcurrentActivityTaskPolls: 20
  })
  void worker.run()
  const { workflow } = new clients.Client({ connection })
  const executing = (isLocal: boolean): Execute => (payload) =>
    workflow.execute("steps", {
      taskQueue,
      workflowId: `${payload.id}`,
      args: [payload, isLocal],
      requestEagerStart: true
    })
  return { withActivities: executing(false), withLocalActivities: executing(true) }
}
