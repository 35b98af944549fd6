/**
 * Bundles examples/deploy as docs/deploy.md says, and runs it with the variables, ports and probes of a Kubernetes
 * manifest. Each pod has a loopback address of its own, which also replaces the manifest's "all interfaces".
 */
import { Effect } from "effect"
import type { IEnvVar, IProbe } from "kubernetes-models/v1"
import { execSync } from "node:child_process"
import { randomInt, randomUUID } from "node:crypto"
import { join } from "node:path"
import { assert, expect } from "vitest"
import { root } from "../../scripts/run.ts"
import type { RuntimeName } from "../../scripts/runtimes.ts"
import { A, ipv4 } from "../adapters/discovery/dnsServer.ts"
import { startSystemDns } from "../adapters/discovery/systemDns.ts"
import { newFile } from "../adapters/setup/support.ts"
import { makeAuthority } from "../support/authority.ts"
import { temporaryFiles } from "../support/temporaryFiles.ts"
import { blocks, commands, container, tlsFolder } from "./manifests.ts"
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

const valueOf = ({ name, value, valueFrom }: IEnvVar, id: string, ip: string, secrets: Secrets): string => {
  if (value !== undefined) return value.replace("[::]", ip)
  if (valueFrom?.fieldRef?.fieldPath === "status.podIP") return ip
  if (valueFrom?.fieldRef?.fieldPath === "metadata.name") return id
  return secrets[valueFrom?.secretKeyRef?.key ?? ""] ?? assert.fail(`${name} has no value`)
}

export class Pod extends Server {
  readonly id: string
  readonly ip: string

  constructor(program: string, env: ReadonlyArray<IEnvVar>, id: string, ip: string, secrets: Secrets) {
    super(Object.fromEntries(env.map((one) => [one.name, valueOf(one, id, ip, secrets)])), program)
    this.id = id
    this.ip = ip
  }

  async status({ httpGet }: IProbe, init?: RequestInit): Promise<number> {
    const response = await fetch(`http://${this.ip}:${httpGet!.port}${httpGet!.path}`, init)
    await response.arrayBuffer()
    return response.status
  }

  async becomesReady(): Promise<void> {
    await this.says(new RegExp(`${this.ip}:${WEB_PORT}`))
    await expect.poll(() => this.status(container.readinessProbe!), { timeout: 60_000 }).toBe(200)
    expect(await this.status(container.livenessProbe!)).toBe(200)
  }

  /** Reads or increments all counters, and expects each to answer with `count`. */
  async counts(method: "GET" | "POST", count: number): Promise<void> {
    const ask = async (name: string): Promise<unknown> =>
      (await fetch(`http://${this.ip}:${WEB_PORT}/counters/${name}`, { method })).json()
    expect(await Promise.all(NAMES.map(ask)), this.output).toEqual(NAMES.map(() => count))
  }
}

/** Starts the next pod, and waits until it is ready. Without an id, the pod gets a new one, as in a Deployment. */
export type StartPod = (id?: string) => Promise<Pod>

/** Bundles a program for pods that take turns in using the commands of `images`. */
export const podStarter = Effect.fnUntraced(function* (
  entry: string,
  variables: ReadonlyArray<IEnvVar>,
  secrets: Secrets,
  images: typeof commands = commands
) {
  const program = join(yield* newFile, "../main.mjs")
  bundle(entry, program)
  // A temporary folder stands for the mounted Secret, and a folder that can't be created for the read-only disk.
  const { ca, issue } = makeAuthority("counters")
  const { cert, key } = issue("prod.sworm")
  const folder = temporaryFiles({ "ca.crt": ca, "node.crt": cert, "node.key": key })
  const mount = (text: string): string => text.replace(tlsFolder, folder)
  const mounted = variables.map((one) => one.value === undefined ? one : { ...one, value: mount(one.value) })
  const env = [...mounted, { name: "DENO_DIR", value: join(program, "cache") }]
  const headlessService = variables.find(({ name }) => name === "PEERS_DNS")?.value
  const dns = headlessService === undefined ? undefined : yield* startSystemDns
  const subnet = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`
  const started: Array<Pod> = []
  yield* Effect.addFinalizer(() => Effect.promise(() => Promise.all(started.map((pod) => pod.stop("SIGKILL")))))
  const start: StartPod = async (id = `counters-${randomUUID()}`) => {
    const [runtime, ...flags] = images[started.length % images.length]!
    class PodOfImage extends Pod {
      static override readonly runtime = runtime as RuntimeName
      static override readonly flags = flags.map(mount)
      static override readonly via = dns?.via ?? []
    }
    const pod = new PodOfImage(program, env, id, `${subnet}.${started.length + 1}`, secrets)
    started.push(pod)
    dns?.server.set(headlessService!, A, ...started.filter(({ hasEnded }) => !hasEnded).map(({ ip }) => ipv4(ip)))
    await pod.becomesReady()
    return pod
  }
  return start
})
