/** Starts a Prometheus for a test. */
import { Effect, type Scope } from "effect"
import { spawn } from "node:child_process"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { freePort } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import type { Need } from "../../support/needs.ts"
import { works } from "../../support/programs.ts"

export const hasPrometheus: boolean = works("prometheus") && works("promtool")

export const withPrometheus: Need = {
  isMet: hasPrometheus,
  otherwise: `no "prometheus" in PATH: install it ("apt-get install prometheus")`
}

export interface Result {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [at: number, value: string]
}

/** Scrapes these addresses every second, and evaluates the rules as often. */
export const startPrometheus = (targets: ReadonlyArray<string>, rules: string, folder: string): Effect.Effect<
  {
    readonly query: (expression: string) => Effect.Effect<ReadonlyArray<Result>>
    readonly alerts: Effect.Effect<ReadonlyArray<{ readonly labels: { readonly alertname: string } }>>
  },
  unknown,
  Scope.Scope
> =>
  Effect.gen(function* () {
    const port = yield* freePort
    writeFileSync(
      join(folder, "prometheus.yml"),
      JSON.stringify({
        global: { scrape_interval: "1s", evaluation_interval: "1s" },
        rule_files: [rules],
        scrape_configs: [{ job_name: "sworm", static_configs: [{ targets }] }]
      })
    )
    const args = [
      `--config.file=${join(folder, "prometheus.yml")}`,
      `--storage.tsdb.path=${join(folder, "data")}`,
      `--web.listen-address=127.0.0.1:${port}`
    ]
    yield* Effect.acquireRelease(
      Effect.sync(() => spawn("prometheus", args, { stdio: "ignore" })),
      (child) => Effect.callback<void>((resume) => void child.once("exit", () => resume(Effect.void)).kill("SIGKILL"))
    )
    const read = <A>(path: string) =>
      Effect.promise(async () => {
        const response = await fetch(`http://127.0.0.1:${port}/${path}`)
        const said = await response.json() as { readonly status: string; readonly error?: string; readonly data: A }
        if (said.status !== "success") throw new Error(`${path}: ${said.error}`)
        return said.data
      })
    yield* waitUntil(
      "Prometheus is ready",
      Effect.promise(() => fetch(`http://127.0.0.1:${port}/-/ready`).then(({ ok }) => ok, () => false))
    )
    return {
      query: (expression) =>
        Effect.map(
          read<{ readonly result: ReadonlyArray<Result> }>(`api/v1/query?query=${encodeURIComponent(expression)}`),
          ({ result }) => result
        ),
      alerts: Effect.map(
        read<{ readonly alerts: ReadonlyArray<{ readonly labels: { readonly alertname: string } }> }>("api/v1/alerts"),
        ({ alerts }) => alerts
      )
    }
  })
