/** Watches the source files of a program for changes. */
import { Effect } from "effect"
import { statSync } from "node:fs"
import { importsOf } from "./imports.ts"

const POLL_MS = 100
/** The maximum fraction of the time that polling may take, regardless of the number of files. */
const MAX_POLL_FRACTION = 1 / 50

interface WatchedFile {
  readonly version: string
  readonly imports: ReadonlyArray<string>
}

/**
 * Returns a string that changes whenever a file is written or replaced. It is empty if the file is missing or
 * unreadable.
 */
const versionOf = (file: string): string => {
  try {
    const { ino, mtimeMs, size } = statSync(file)
    return `${ino} ${size} ${mtimeMs}`
  } catch {
    return ""
  }
}

/**
 * The files of a program with their versions. They are polled, since `fs.watch` misses files that an editor replaces,
 * and files on mounted folders such as those of containers.
 */
export class ProgramFiles {
  readonly #roots: ReadonlyArray<string>
  #files: ReadonlyMap<string, WatchedFile> = new Map()

  /** `roots` are the program's entry file, and the files that it depends on without importing them. */
  constructor(roots: ReadonlyArray<string>) {
    this.#roots = roots
    this.#scan()
  }

  /** The number of files that exist. */
  get size(): number {
    return [...this.#files.values()].filter(({ version }) => version !== "").length
  }

  /** Waits until files have changed and the changes have stopped, and returns the changed files. */
  readonly nextChanges: Effect.Effect<ReadonlyArray<string>> = Effect.gen({ self: this }, function* () {
    const changed = new Set<string>()
    let pauseMs = POLL_MS
    while (true) {
      yield* Effect.sleep(pauseMs)
      const beganMs = performance.now()
      const polledFiles = this.#poll()
      for (const file of polledFiles) changed.add(file)
      pauseMs = Math.max(POLL_MS, (performance.now() - beganMs) / MAX_POLL_FRACTION)
      if (polledFiles.length === 0 && changed.size > 0) return [...changed]
    }
  })

  #poll(): ReadonlyArray<string> {
    const before = Array.from(this.#files)
    if (before.every(([file, { version }]) => versionOf(file) === version)) return []
    // The scan decides which files have changed, since it also records those that were saved a moment ago.
    this.#scan()
    return before
      .filter(([file, { version }]) => (this.#files.get(file)?.version ?? versionOf(file)) !== version)
      .map(([file]) => file)
  }

  /** Follows the imports from the roots, and reads only the files that have changed. */
  #scan(): void {
    const files = new Map<string, WatchedFile>()
    const pending = [...this.#roots]
    for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
      if (files.has(file)) continue
      const version = versionOf(file)
      const before = this.#files.get(file)
      const found = before?.version === version ? before : { version, imports: importsOf(file) }
      files.set(file, found)
      pending.push(...found.imports)
    }
    this.#files = files
  }
}
