/** Records, in a worker of vitest, which code each test file executes. */
import { readFileSync } from "node:fs"
import { Session } from "node:inspector/promises"
import { join } from "node:path"
import process from "node:process"
import { pathToFileURL } from "node:url"
import { root } from "../run.ts"
import { hashOf, isCached, writeCached } from "./cache.ts"
import { recordKey, sourceKey, type Spans, spansOf, type TestRecord } from "./coverage.ts"
import { isSource } from "./targets.ts"

const rootUrl = `${pathToFileURL(root).href}/`

const processorMs = (): number => {
  const { system, user } = process.cpuUsage()
  return (system + user) / 1000
}

export class Recorder {
  readonly #session = new Session()
  readonly #versions = new Map<string, string>()
  #imported: ReadonlyMap<string, Spans> = new Map()
  #since = { wallMs: 0, processorMs: 0 }

  async start(): Promise<void> {
    this.#session.connect()
    await this.#session.post("Profiler.enable")
    await this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true })
  }

  async onImported(): Promise<void> {
    this.#imported = await this.#take()
    this.#since = { wallMs: performance.now(), processorMs: processorMs() }
  }

  async onPassed(test: string): Promise<void> {
    const wallMs = performance.now() - this.#since.wallMs
    // A busy machine must not make a test look slow, but a test with real I/O does spend its time waiting.
    const durationMs = test.includes(".io.") ? wallMs : Math.min(wallMs, processorMs() - this.#since.processorMs)
    const tested = await this.#take()
    const sources = [...new Set([...tested.keys(), ...this.#imported.keys()])].map((path) => [
      path,
      { version: this.#versionOf(path), tested: tested.get(path) ?? [], imported: this.#imported.get(path) ?? [] }
    ])
    const record: TestRecord = { durationMs: Math.round(durationMs), sources: Object.fromEntries(sources) }
    writeCached(recordKey(test, readFileSync(join(root, test), "utf8")), record)
  }

  /** Returns the code that has run since the last call. Node strips types without moving any character. */
  async #take(): Promise<ReadonlyMap<string, Spans>> {
    const { result } = await this.#session.post("Profiler.takePreciseCoverage")
    return new Map(result.flatMap(({ functions, url }) => {
      const path = url.slice(rootUrl.length)
      if (!url.startsWith(rootUrl) || !isSource(path) || path.startsWith("scripts/mutate/")) return []
      return [[path, spansOf(functions.flatMap(({ ranges }) => ranges))] as const]
    }))
  }

  #versionOf(path: string): string {
    const known = this.#versions.get(path)
    if (known !== undefined) return known
    const text = readFileSync(join(root, path), "utf8")
    const version = hashOf(text)
    if (!isCached(sourceKey(version))) writeCached(sourceKey(version), text)
    this.#versions.set(path, version)
    return version
  }
}
