// Nightly only.
// Bundles examples/deploy as docs/deploy.md says, and runs it with the variables, ports and probes of the Kubernetes
// manifest. Each pod has a loopback address of its own, which also replaces the manifest's "all interfaces". The pods
// take turns in using the commands of the three images.
import { Effect } from "effect"
import type { IEnvVar, IProbe } from "kubernetes-models/v1"
import { execSync } from "node:child_process"
import { randomInt, randomUUID } from "node:crypto"
import { join } from "node:path"
import { assert, expect } from "vitest"
import { root } from "../../scripts/run.ts"
import type { RuntimeName } from "../../scripts/runtimes.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { newFile } from "../adapters/setup/support.ts"
import { makeAuthority } from "../support/authority.ts"
import { needing, onLinux } from "../support/needs.ts"
import { temporaryFiles } from "../support/temporaryFiles.ts"
import { blocks, commands, container, deployment, gossipContainer, tlsFolder } from "./manifests.ts"
import { Server } from "./server.ts"

type Secrets = Readonly<Record<string, string>>

const NAMES = Array.from({ length: 30 }, (_, n) => `counter-${n}`)
const WEB_PORT = container.startupProbe!.tcpSocket!.port

const bundle = (entry: string, file: string): void => {
  const command = blocks("sh").find((text) => text.startsWith("npx esbuild"))!
  execSync(command.replace("main.ts", entry).replace("main.mjs", file), {
    cwd: join(root, "examples/deploy"),
    stdio: "pipe"
  })
}

const valueOf = ({ name, value, valueFrom }: IEnvVar, ip: string, secrets: Secrets): string => {
  if (value !== undefined) return value.replace("[::]", ip)
  if (valueFrom?.fieldRef?.fieldPath === "status.podIP") return ip
  if (valueFrom?.fieldRef?.fieldPath === "metadata.name") return `counters-${randomUUID()}`
  return secrets[valueFrom?.secretKeyRef?.key ?? ""] ?? assert.fail(`${name} has no value`)
}

class Pod extends Server {
  readonly #ip: string

  constructor(program: string, env: ReadonlyArray<IEnvVar>, ip: string, secrets: Secrets) {
    super(Object.fromEntries(env.map((one) => [one.name, valueOf(one, ip, secrets)])), program)
    this.#ip = ip
  }

  async status({ httpGet }: IProbe, init?: RequestInit): Promise<number> {
    const response = await fetch(`http://${this.#ip}:${httpGet!.port}${httpGet!.path}`, init)
    await response.arrayBuffer()
    return response.status
  }

  async becomesReady(): Promise<void> {
    await this.says(new RegExp(`${this.#ip}:${WEB_PORT}`))
    await expect.poll(() => this.status(container.readinessProbe!), { timeout: 60_000 }).toBe(200)
    expect(await this.status(container.livenessProbe!)).toBe(200)
  }

  /** Reads or increments all counters, and expects each to answer with `count`. */
  async counts(method: "GET" | "POST", count: number): Promise<void> {
    const ask = async (name: string): Promise<unknown> =>
      (await fetch(`http://${this.#ip}:${WEB_PORT}/counters/${name}`, { method })).json()
    expect(await Promise.all(NAMES.map(ask)), this.output).toEqual(NAMES.map(() => count))
  }
}

const killAndReplace = async (
  start: () => Promise<Pod>,
  token: string,
  backend: string
): Promise<{ count: number; pods: ReadonlyArray<Pod> }> => {
  const pods = await Promise.all(Array.from({ length: deployment.replicas! }, start))
  expect(pods).toHaveLength(3)
  let count = 0
  const metrics = { httpGet: { ...container.readinessProbe!.httpGet!, path: "/metrics" } }
  for (const pod of pods) {
    expect(pod.output).toContain(backend)
    expect(pod.output).not.toContain("WARN")
    expect(await pod.status(metrics)).toBe(401)
    expect(await pod.status(metrics, { headers: { authorization: `Bearer ${token}` } })).toBe(200)
    await pod.counts("POST", ++count)
  }

  await pods.shift()!.stop("SIGKILL")
  pods.push(await start())
  for (const pod of pods) await pod.counts("POST", ++count)

  // a rollout, with calls while each old pod leaves
  for (const old of pods.splice(0)) {
    const next = await start()
    pods.push(next)
    const stopped = old.stop()
    while (!old.hasEnded) await next.counts("POST", ++count)
    expect(await stopped, old.output).toBe(0)
  }
  for (const pod of pods) await pod.counts("GET", count)
  return { count, pods }
}

/** Bundles a program, and returns a function that starts its next pod and waits until that pod is ready. */
const podStarter = Effect.fnUntraced(function* (entry: string, variables: ReadonlyArray<IEnvVar>, secrets: Secrets) {
  const program = join(yield* newFile, "../main.mjs")
  bundle(entry, program)
  // A temporary folder stands for the mounted Secret.
  const { ca, issue } = makeAuthority("counters")
  const { cert, key } = issue("prod.sworm")
  const folder = temporaryFiles({ "ca.crt": ca, "node.crt": cert, "node.key": key })
  const mount = (text: string): string => text.replace(tlsFolder, folder)
  const mounted = variables.map((one) => one.value === undefined ? one : { ...one, value: mount(one.value) })
  const subnet = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
  const started: Array<Pod> = []
  yield* Effect.addFinalizer(() => Effect.promise(() => Promise.all(started.map((pod) => pod.stop("SIGKILL")))))
  return async (): Promise<Pod> => {
    // A list of addresses stands for the headless service, and a folder that can't be created for the read-only disk.
    const peers = started.flatMap((pod, at) => pod.hasEnded ? [] : [`${subnet}.${at + 1}:4100`])
    const ip = `${subnet}.${started.length + 1}`
    const list = { name: "SWORM_PEERS", value: [...peers, `${ip}:4100`].join() }
    const env = [...mounted.map((one) => one.name === "PEERS_DNS" ? list : one), {
      name: "DENO_DIR",
      value: join(program, "cache")
    }]
    const [runtime, ...flags] = commands[started.length % commands.length]!
    class PodOfImage extends Pod {
      static override readonly runtime = runtime as RuntimeName
      static override readonly flags = flags.map(mount)
    }
    const pod = new PodOfImage(program, env, ip, secrets)
    started.push(pod)
    await pod.becomesReady()
    return pod
  }
})

needing(withPostgres, onLinux).live(
  "the pods of the Kubernetes manifest keep every count when one is killed, and all are replaced",
  Effect.fnUntraced(function* () {
    const secrets = { database: (yield* startServer()).url, secret: randomUUID(), token: randomUUID() }
    const start = yield* podStarter("main.ts", container.env!, secrets)
    yield* Effect.promise(async () => {
      const { count, pods } = await killAndReplace(start, secrets.token, "the strict backend")
      // without any node, only the database has the counts
      for (const pod of pods) expect(await pod.stop(), pod.output).toBe(0)
      await (await start()).counts("GET", count)
    })
  }),
  240_000
)

needing(onLinux).live(
  "the pods of the manifest for gossip keep every count in the same way, without a database",
  Effect.fnUntraced(function* () {
    const secrets = { secret: randomUUID(), token: randomUUID() }
    const start = yield* podStarter("gossip.ts", gossipContainer.env!, secrets)
    yield* Effect.promise(() => killAndReplace(start, secrets.token, "gossip"))
  }),
  240_000
)
