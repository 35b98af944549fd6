// Nightly only.
// The manifests of examples/deploy/README.md match their schemas, and fit the programs in examples/deploy.
import { Deployment, StatefulSet } from "kubernetes-models/apps/v1"
import { PodDisruptionBudget } from "kubernetes-models/policy/v1"
import { Service } from "kubernetes-models/v1"
import { basename, dirname } from "node:path"
import { describe, expect, it } from "vitest"
import { parse } from "yaml"
import { textOf } from "../../scripts/manual.ts"
import {
  blocks,
  commands,
  compose,
  container,
  deployment,
  gossipContainer,
  manifests,
  page,
  pod,
  statefulSet,
  tlsFolder
} from "../examples/manifests.ts"
import { freePort, Server, until } from "../examples/server.ts"

const kinds = { Deployment, PodDisruptionBudget, Service, StatefulSet }
const [unit = "", unitVariables = ""] = blocks("ini")
const ofKubernetes = Object.fromEntries(container.env!.map(({ name, value }) => [name, value]))

/** The time between SIGTERM and SIGKILL that docs/upgrading.md asks for. */
const GRACE_SECONDS = 30

describe("examples/deploy/README.md", () => {
  it("has manifests that match Kubernetes' schemas", () => {
    expect(new Set(manifests.map(({ kind }) => kind))).toEqual(new Set(Object.keys(kinds)))
    for (const manifest of manifests) {
      const Kind = kinds[manifest.kind as keyof typeof kinds] as new (data: never) => { validate: () => void }
      expect(() => new Kind(manifest as never).validate(), manifest.kind).not.toThrow()
    }
    expect(() => new Service({ spec: { ports: [{ port: "x" }] } } as never).validate()).toThrow()
  })

  it("spreads the pods over machines", () => {
    expect(pod.topologySpreadConstraints).toMatchObject([{
      maxSkew: 1,
      topologyKey: "kubernetes.io/hostname",
      labelSelector: deployment.selector
    }])
  })

  it("meets the Pod Security Standard `restricted`", () => {
    // other fields, such as other kinds of volumes and the host's namespaces, have rules of their own
    expect(pod).toEqual({
      terminationGracePeriodSeconds: expect.any(Number),
      topologySpreadConstraints: expect.any(Array),
      securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
      containers: [container],
      volumes: [{ name: "tls", secret: { secretName: "counters-tls" } }]
    })
    expect(container.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"] },
      readOnlyRootFilesystem: true
    })
    for (const port of container.ports!) expect(port).not.toHaveProperty("hostPort")
    expect(commands.map(([runtime]) => runtime)).toEqual(["deno", "bun", "node"])
    for (const image of blocks("dockerfile")) expect(image).toMatch(/^USER [1-9]\d*$/m)
  })

  it("sets the same documented variables in every manifest, with the same addresses", () => {
    const [table] = /^\| Variable .*?\n\n/ms.exec(textOf("backends"))!
    expect(Object.keys(ofKubernetes).filter((name) => !table.includes(`\`${name}\``))).toEqual(["HTTP_LISTEN"])
    expect(page).toContain("`HTTP_LISTEN`")
    const listed = Object.keys(ofKubernetes).filter((name) => name !== "SWORM_ADVERTISE")
    const expected = {
      ...Object.fromEntries(
        listed.filter((name) => name !== "SWORM_ID").map((name) => [name, ofKubernetes[name] ?? expect.any(String)])
      ),
      DATABASE_URL: expect.stringMatching(/^postgres:/)
    }
    const ofSystemd = Array.from(unitVariables.matchAll(/^(\w+)=(.*)/gm), ([, name, value]) => [name, value])
    // The containers of Compose share their variables, so they can't have an id.
    expect(unit).toContain("Environment=SWORM_ID=%H")
    expect(compose.environment).toEqual(expected)
    expect(Object.fromEntries(ofSystemd)).toEqual(expected)
  })

  it("puts the certificates where the variables say, and where Deno may read them", () => {
    const paths = ["CERT", "KEY", "CA"].map((part) => ofKubernetes[`SWORM_TLS_${part}`]!)
    expect(paths.map((path) => dirname(path))).toEqual(paths.map(() => tlsFolder))
    expect(page).toContain(paths.map((path) => `--from-file=${basename(path)}`).join(" "))
    expect(compose.volumes).toEqual([`./tls:${tlsFolder}:ro`])
    expect(commands[0]).toContain(`--allow-read=${tlsFolder}`)
    expect(textOf("security")).toContain(`subjectAltName=DNS:${ofKubernetes["SWORM_TLS_NAME"]}'`)
  })

  it("gives the StatefulSet the pods of the Deployment, apart from their backend and the spread of versions", () => {
    const { matchLabelKeys: _, ...spread } = pod.topologySpreadConstraints![0]!
    const env = [...gossipContainer.env!.slice(0, 2), ...container.env!.filter(({ name }) => name !== "DATABASE_URL")]
    const spec = { ...pod, topologySpreadConstraints: [spread], containers: [{ ...container, env }] }
    expect(statefulSet.template).toEqual({ ...deployment.template, spec })
  })

  it("has variables for gossip that match the number of pods, and name the headless service", () => {
    expect(gossipContainer.env).toContainEqual({ name: "SWORM_EXPECT", value: `${statefulSet.replicas}` })
    const [name] = gossipContainer.env!.find(({ name }) => name === "PEERS_DNS")!.value!.split(".")
    expect(statefulSet.serviceName).toBe(name)
    const spec = expect.objectContaining({ clusterIP: "None", publishNotReadyAddresses: true })
    expect(manifests).toContainEqual(expect.objectContaining({ metadata: { name }, spec }))
  })

  it("gives the program the time to leave", () => {
    const beforeSignal = container.lifecycle!.preStop!.sleep!.seconds
    expect(pod.terminationGracePeriodSeconds! - beforeSignal).toBeGreaterThan(GRACE_SECONDS)
    expect(parseInt(compose.stop_grace_period)).toBeGreaterThan(GRACE_SECONDS)
    expect(Number(/^TimeoutStopSec=(\d+)$/m.exec(unit)?.[1])).toBeGreaterThan(GRACE_SECONDS)
  })

  it("lets Prometheus scrape the port of the metrics, with a token", () => {
    const port = ofKubernetes["SWORM_OBSERVE"]!.split(":").at(-1)
    expect(container.ports).toContainEqual({ containerPort: Number(port) })
    const [config = ""] = blocks("yml", "monitoring")
    const { scrape_configs: [job] } = parse(config) as { scrape_configs: ReadonlyArray<object> }
    expect(job).toMatchObject({
      job_name: "sworm",
      authorization: { credentials_file: expect.any(String) },
      relabel_configs: expect.arrayContaining([expect.objectContaining({ regex: port, action: "keep" })])
    })
  })
})

describe("examples/deploy, without a database", () => {
  it("is ready once it has joined, is always alive, and leaves gracefully", async () => {
    const port = await freePort(1, 2, 3)
    const start = (at: number): Server =>
      new Server(
        {
          HTTP_LISTEN: "127.0.0.1:0",
          SWORM_LISTEN: `127.0.0.1:${port + at}`,
          SWORM_OBSERVE: `127.0.0.1:${port + 2 + at}`,
          SWORM_EXPECT: "2",
          SWORM_PEERS: `127.0.0.1:${port}`
        },
        "deploy/gossip.ts"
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
