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
    const changedFiles = new Set<string>()
    let pauseMs = POLL_MS
    while (true) {
      yield* Effect.sleep(pauseMs)
      const beganMs = performance.now()
      const polledFiles = this.#poll()
      for (const file of polledFiles) changedFiles.add(file)
      pauseMs = Math.max(POLL_MS, (performance.now() - beganMs) / MAX_POLL_FRACTION)
      if (polledFiles.length === 0 && changedFiles.size > 0) return [...changedFiles]
    }
  })

  #poll(): ReadonlyArray<string> {
    const before = Array.from(this.#files)
    if (before.every(([file, { version }]) => versionOf(file) === version)) return []
    // The files are scanned again before they are compared, so that the result includes any file that was saved after
    // the check above. The scan stores that file's new version, so a later poll would miss the change.
    this.#scan()
    return before
      .filter(([file, { version }]) => (this.#files.get(file)?.version ?? versionOf(file)) !== version)
      .map(([file]) => file)
  }

  /** Follows the imports from the roots, and reads only the files that have changed. */
  #scan(): void {
    const files = new Map<string, WatchedFile>()
    const filesToVisit = [...this.#roots]
    for (let file = filesToVisit.pop(); file !== undefined; file = filesToVisit.pop()) {
      if (files.has(file)) continue
      const version = versionOf(file)
      const before = this.#files.get(file)
      const watchedFile = before?.version === version ? before : { version, imports: importsOf(file) }
      files.set(file, watchedFile)
      filesToVisit.push(...watchedFile.imports)
    }
    this.#files = files
  }
}
