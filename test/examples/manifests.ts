/** The manifests of examples/deploy/README.md, parsed. */
import type { IDeployment, IStatefulSet } from "kubernetes-models/apps/v1"
import type { IPodDisruptionBudget } from "kubernetes-models/policy/v1"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { parse, parseAllDocuments } from "yaml"
import { root } from "../../scripts/run.ts"

const read = (name: string): string => readFileSync(join(root, `docs/${name}.md`), "utf8")

/** The guide, which has the command that bundles a program, and the example's README, which has the manifests. */
export const page = read("deploy") + readFileSync(join(root, "examples/deploy/README.md"), "utf8")

export const blocks = (language: string, name?: string): ReadonlyArray<string> =>
  Array.from(
    (name === undefined ? page : read(name)).matchAll(
      new RegExp(`^\`\`\`${language}(?: \\[\\w+\\])?\n(.*?)^\`\`\`$`, "gms")
    ),
    ([, text]) => text!
  )

const isCompose = (text: string): boolean => text.startsWith("# compose")

/** The objects for Kubernetes. */
export const manifests = blocks("yaml").filter((text) => !isCompose(text)).flatMap((text) =>
  parseAllDocuments(text).map((document) => {
    if (document.errors.length > 0) throw document.errors[0]!
    return document.toJS() as { readonly kind: string }
  })
)

const deployments = manifests.filter((one): one is IDeployment => one.kind === "Deployment")

/** The command of each image, without the bundle's path. */
export const commands: ReadonlyArray<ReadonlyArray<string>> = blocks("dockerfile").map((text) =>
  (JSON.parse(text.split("CMD")[1]!.replaceAll("\\\n", "")) as ReadonlyArray<string>).slice(0, -1)
)

export const deployment = deployments[0]!.spec!
export const pod = deployment.template.spec!
export const container = pod.containers[0]!

/** The folder in which the container finds its certificates. */
export const tlsFolder: string = container.volumeMounts![0]!.mountPath

/** The workload without a database. */
export const statefulSet = manifests.find((one): one is IStatefulSet => one.kind === "StatefulSet")!.spec!
export const gossipContainer = statefulSet.template.spec!.containers[0]!

export const budget = manifests.find((one): one is IPodDisruptionBudget => one.kind === "PodDisruptionBudget")!.spec!

/** The program's service in Docker Compose. */
export const compose: {
  readonly environment: object
  readonly volumes: ReadonlyArray<string>
  readonly stop_grace_period: string
} = parse(blocks("yaml").find(isCompose)!).services.counters
