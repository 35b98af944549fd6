// The manifests of docs/deploy.md can be parsed, match their schemas, and fit the program in examples/deploy.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { Deployment, StatefulSet } from "kubernetes-models/apps/v1"
import { PodDisruptionBudget } from "kubernetes-models/policy/v1"
import { Role, RoleBinding } from "kubernetes-models/rbac.authorization.k8s.io/v1"
import { Service } from "kubernetes-models/v1"
import { describe, expect, it } from "vitest"
import { parse, parseAllDocuments } from "yaml"
import { root } from "../../scripts/run.ts"
import { freePort, Server, until } from "../examples/server.ts"

const page = readFileSync(join(root, "docs/deploy.md"), "utf8")
const program = readFileSync(join(root, "examples/deploy/main.ts"), "utf8")
const blocks = (language: string): ReadonlyArray<string> =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, "gms"))].map(([, text]) => text!)
const yaml = blocks("yaml")
const isCompose = (text: string): boolean => text.startsWith("# compose")

interface Variable {
  readonly name: string
}

interface Workload {
  readonly kind: string
  readonly spec: {
    readonly template: {
      readonly spec: {
        readonly terminationGracePeriodSeconds: number
        readonly containers: ReadonlyArray<{
          readonly env: ReadonlyArray<Variable>
          readonly ports: ReadonlyArray<{ readonly containerPort: number }>
        }>
      }
    }
  }
}

const kinds = { PodDisruptionBudget, Role, RoleBinding, Service, StatefulSet }
const manifests = yaml.filter((text) => !isCompose(text)).flatMap((text) =>
  parseAllDocuments(text).map((document) => {
    if (document.errors.length > 0) throw document.errors[0]!
    return document.toJS() as Workload
  })
)
const workloads = manifests.filter(({ kind }) => kind === "StatefulSet")

/** Variables that the program reads. */
const isRead = (name: string): boolean => new RegExp(`\\b${name}\\b|env\\("${name}"\\)`).test(program)
/** How long the program may take to hand its processes over. */
const leavesWithin = Number(/shutdownTimeout: Duration\.seconds\((\d+)\)/.exec(program)?.[1])

describe("docs/deploy.md", () => {
  it("has manifests that match Kubernetes' schemas", () => {
    expect(manifests.map(({ kind }) => kind).sort()).toEqual([
      "PodDisruptionBudget",
      "Role",
      "RoleBinding",
      "Service",
      "StatefulSet"
    ])
    for (const manifest of manifests) {
      const Kind = kinds[manifest.kind as keyof typeof kinds] as new (data: never) => { validate: () => void }
      expect(() => new Kind(manifest as never).validate(), manifest.kind).not.toThrow()
    }
    expect(() => new Service({ spec: { ports: [{ port: "x" }] } } as never).validate()).toThrow()
  })

  it("has a strategy that makes a Deployment of the StatefulSet's template", () => {
    const { strategy } = parse(/`(strategy: .+)`/.exec(page)![1]!) as { strategy: object }
    const spec = { selector: {}, strategy, template: workloads[0]!.spec.template }
    expect(strategy).toEqual({ rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } })
    expect(() => new Deployment({ spec } as never).validate()).not.toThrow()
  })

  it("sets the variables that the program reads, and gives it the time to leave", () => {
    expect(leavesWithin).toBeGreaterThan(0)
    expect(workloads).toHaveLength(1)
    for (const { spec: { template: { spec } } } of workloads) {
      expect(spec.terminationGracePeriodSeconds).toBeGreaterThan(leavesWithin)
      for (const { name } of spec.containers[0]!.env) expect(isRead(name), name).toBe(true)
    }
    const { services } = parse(yaml.find(isCompose)!) as {
      readonly services: Readonly<Record<string, { environment: object; stop_grace_period: string }>>
    }
    const [service] = Object.values(services)
    expect(parseInt(service!.stop_grace_period)).toBeGreaterThan(leavesWithin)
    for (const name of Object.keys(service!.environment)) expect(isRead(name), name).toBe(true)
    const [unit] = blocks("ini")
    expect(Number(/^TimeoutStopSec=(\d+)$/m.exec(unit!)?.[1])).toBeGreaterThan(leavesWithin)
  })

  it("sets a token everywhere, since Prometheus would be refused otherwise", () => {
    for (const { spec: { template: { spec } } } of workloads) {
      expect(spec.containers[0]!.env.map(({ name }) => name)).toContain("TOKEN")
      expect(spec.containers[0]!.ports.map(({ containerPort }) => containerPort)).toContain(8080)
    }
    expect(yaml.find(isCompose)).toContain("TOKEN: ")
    const { scrape_configs: [job] } = parse(blocks("yml")[0]!) as { scrape_configs: ReadonlyArray<object> }
    expect(job).toMatchObject({ job_name: "sworm", authorization: { credentials_file: expect.any(String) } })
  })

  it("lists the variables of the program", () => {
    const listed = [...page.slice(page.indexOf("## A program to deploy")).matchAll(/`([A-Z_]{4,})`/g)].map(([, name]) =>
      name!
    )
    expect(new Set(listed).size).toBeGreaterThan(5)
    for (const name of listed) expect(isRead(name), name).toBe(true)
  })
})

describe("examples/deploy", () => {
  it("is ready once it has joined, is always alive, and leaves in order", async () => {
    const port = await freePort(1, 2, 3)
    const start = (at: number): Server =>
      new Server(
        {
          LISTEN: `127.0.0.1:${port + at}`,
          HEALTH: `127.0.0.1:${port + 2 + at}`,
          EXPECT: "2",
          PEERS: `127.0.0.1:${port}`
        },
        "deploy/main.ts"
      )
    const ask = async (at: number, what: string): Promise<string> => {
      const response = await fetch(`http://127.0.0.1:${port + 2 + at}/${what}`).catch(() => undefined)
      if (response === undefined) return "nobody"
      const { error, ok, why } = (await response.json().catch(() => null) ?? {}) as Record<string, unknown>
      return `${response.status} ${ok === true ? "yes" : `no: ${why ?? error}`}`
    }
    const becomes = async (at: number, what: string, answer: string): Promise<void> => {
      let last = ""
      const look = async (): Promise<void> => void (last = await ask(at, what))
      await look()
      await until(`${what} of ${at}: ${answer}`, () => (void look(), last === answer), () => last)
    }
    const servers = [start(0)]
    try {
      await becomes(0, "live", "200 yes")
      expect(await ask(0, "ready")).toMatch(/^503 no: /)
      expect(await ask(0, "secrets")).toMatch(/^404/)
      servers.push(start(1))
      await becomes(0, "ready", "200 yes")
      await becomes(1, "ready", "200 yes")
      expect(await servers[1]!.stop(), servers[1]!.output).toBe(0)
      expect(await ask(0, "ready")).toBe("200 yes")
    } finally {
      for (const server of servers) await server.stop()
    }
  }, 120_000)
})
