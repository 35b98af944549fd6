/** Finds the lines to mutate, from Git and from the arguments. */
import { spawnSync } from "node:child_process"
import { existsSync } from "node:fs"
import { join, relative, resolve } from "node:path"
import { root } from "../run.ts"
import { MutateError, type Options, type Target } from "./arguments.ts"

const git = (args: ReadonlyArray<string>, failure?: string): string => {
  const options = { cwd: root, encoding: "utf8", maxBuffer: 2 ** 28 } as const
  const { error, status, stderr, stdout } = spawnSync("git", ["-c", "core.quotePath=false", ...args], options)
  if (status === 0) return stdout
  throw new MutateError(error ? `cannot start Git: ${error.message}` : failure ?? stderr.trim())
}

const listFiles = (...flags: ReadonlyArray<string>): ReadonlyArray<string> =>
  git(["ls-files", "-z", "--exclude-standard", ...flags]).split("\0")
    .filter((path) => path !== "" && path !== "node_modules" && existsSync(join(root, path)))

/** Returns the files of the checkout that Git doesn't ignore. */
export const projectFiles = (): ReadonlyArray<string> => [...new Set(listFiles("--cached", "--others"))].sort()

export const isSource = (path: string): boolean =>
  /(?<!\.d)\.ts$/.test(path) && !/^(test\/|node_modules\/|\.)/.test(path)

/** Returns the added and changed lines of a diff that has no context lines. */
export const linesOfDiff = (diff: string): ReadonlyArray<Target> =>
  diff.split(/^diff --git /m).flatMap((part) => {
    const path = /^\+\+\+ b\/(.*?)\t?$/m.exec(part)?.[1]
    if (path === undefined) return []
    return [...part.matchAll(/^@@ -\S+ \+(\d+)(?:,(\d+))? @@/gm)]
      .map(([, from, count = 1]) => ({ path, from: Number(from), to: Number(from) + Number(count) - 1 }))
      .filter(({ from, to }) => from <= to)
  })

const wholeOf = (path: string): Target => ({ path, from: 1, to: Infinity })

/** Returns the lines that differ from a commit, including uncommitted changes and new files. */
export const changedLines = (commit: string): ReadonlyArray<Target> => {
  const verify = ["rev-parse", "--verify", "--end-of-options", `${commit}^{commit}`]
  const id = git(verify, `Git knows no commit "${commit}"`).trim()
  const format = ["--unified=0", "--no-color", "--no-ext-diff", "--src-prefix=a/", "--dst-prefix=b/"]
  return [...linesOfDiff(git(["diff", "--find-renames", ...format, id, "--"])), ...listFiles("--others").map(wholeOf)]
}

const contains = (folder: string, path: string): boolean => folder === "" || `${path}/`.startsWith(`${folder}/`)

/** Returns the parts of `lines` that lie within one of the targets. */
export const within = (targets: ReadonlyArray<Target>, lines: ReadonlyArray<Target>): ReadonlyArray<Target> =>
  lines.flatMap(({ from, path, to }) =>
    targets.filter((target) => contains(target.path, path))
      .map((target) => ({ path, from: Math.max(from, target.from), to: Math.min(to, target.to) }))
  ).filter(({ from, to }) => from <= to)

/** Returns the lines that the options ask for. */
export const linesToMutate = (
  { since, targets }: Options,
  files: ReadonlyArray<string>,
  changed: ReadonlyArray<Target>
): ReadonlyArray<Target> => {
  const changedSources = changed.filter(({ path }) => isSource(path))
  if (targets.length === 0) return within(["src", "adapters"].map(wholeOf), changedSources)
  const sources = files.filter(isSource)
  const given = targets.map((target) => {
    const path = relative(root, resolve(root, target.path)).replaceAll("\\", "/")
    if (sources.some((source) => contains(path, source))) return { ...target, path }
    const problem = existsSync(resolve(root, path)) ? "has no TypeScript source of this project" : "doesn't exist"
    throw new MutateError(`"${target.path}" ${problem}`)
  })
  return within(given, since === undefined ? sources.map(wholeOf) : changedSources)
}
