// `npm run mutate` plants small bugs in a copy of the project, and shows those that the quick tests don't notice.
// `--help` lists the options, and CONTRIBUTING.md says what to do about a survivor.
import { readFileSync } from "node:fs"
import { availableParallelism, constants } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { root } from "../run.ts"
import { findRuntime } from "../runtimes.ts"
import { HELP, MutateError, type Options, optionsOf, type Target } from "./arguments.ts"
import { hashOf, readCached, writeCached } from "./cache.ts"
import { Copy, inCopies } from "./copy.ts"
import { sourceKey } from "./coverage.ts"
import { Judge } from "./judge.ts"
import { diffOf, groupsOf, type Mutant, sampleOf } from "./mutant.ts"
import { Progress } from "./progress.ts"
import { rankTests, type Test, withinBudget } from "./related.ts"
import { loadStryker } from "./stryker.ts"
import { changedLines, linesToMutate, projectFiles } from "./targets.ts"
import { loadTests } from "./testMap.ts"

const read = (path: string): string => readFileSync(join(root, path), "utf8")

const findMutants = async (lines: ReadonlyArray<Target>): Promise<ReadonlyArray<Mutant>> => {
  if (lines.length === 0) return []
  const mutantsOf = await loadStryker()
  const found: Array<Mutant> = []
  for (const path of new Set(lines.map(({ path }) => path))) {
    const ranges = lines.filter((range) => range.path === path)
    const all = await mutantsOf(path, read(path))
    found.push(...all.filter(({ line }) => ranges.some(({ from, to }) => from <= line && line <= to)))
  }
  return found
}

const recordedTexts = new Map<string, string>()

const recordedText = (version: string): string => {
  if (!recordedTexts.has(version)) recordedTexts.set(version, readCached<string>(sourceKey(version)) ?? "")
  return recordedTexts.get(version)!
}

/** Judges the mutants, prints the survivors, and returns their number. */
const judgeAll = async (
  mutants: ReadonlyArray<Mutant>,
  files: ReadonlyArray<string>,
  changed: ReadonlySet<string>,
  { fresh, jobs = Math.min(4, availableParallelism()), remap, seconds, thorough }: Options
): Promise<number> => {
  const node = findRuntime("node")
  if (node === undefined) throw new MutateError("the tests of the mutants need Node 26 or later on the PATH")
  const copies = Array.from({ length: jobs }, () => new Copy(node.command, files))
  const code = files.filter((file) => /(?<!\.test)\.ts$/.test(file) || file === "package-lock.json")
  const codeVersion = hashOf(code.map(read).join("\0"))
  const tests = await loadTests(copies, files, { changed, remap })
  const judge = new Judge({
    tests,
    codeVersion,
    read: (id) => fresh ? undefined : readCached(`verdicts/${id}`),
    write: (id, verdict) => writeCached(`verdicts/${id}`, verdict),
    warn: console.log
  })
  const ranked = (mutant: Mutant): ReadonlyArray<Test> => rankTests(mutant, tests, recordedText)
  const pathsOf = (some: ReadonlyArray<Test>): ReadonlyArray<string> => some.map(({ path }) => path)
  const survives = (mutant: Mutant): boolean => judge.catcherOf(mutant) === undefined
  const survivorOf = (mutant: Mutant): string => {
    const count = ranked(mutant).length
    const passed = Math.min(count, judge.passedCountOf(mutant))
    return diffOf(mutant, count === 0 ? "no quick test executes it" : `passed ${passed} of ${count} test files`)
  }

  const detail = (): string => `, ${judge.passedFiles} test files run`
  const progress = new Progress(mutants.length, "mutants", detail)
  await inCopies(copies, mutants, async (copy, mutant) => {
    await judge.judge(copy, new Map([[mutant, pathsOf(withinBudget(ranked(mutant), seconds * 1000))]]))
    progress.advance()
    if (!thorough && survives(mutant)) console.log(`\nSurvived: ${survivorOf(mutant)}\n`)
  })
  progress.end()
  const survivors = mutants.filter(survives)
  if (!thorough) return survivors.length

  console.log(`${survivors.length} mutants have survived their related tests, and now run against the others.`)
  const second = new Progress(survivors.length, "survivors", detail)
  await inCopies(copies, groupsOf(survivors), async (copy, group) => {
    await judge.judge(copy, new Map(group.map((mutant) => [mutant, pathsOf(ranked(mutant))])))
    second.advance(group.length)
    for (const mutant of group) {
      if (survives(mutant)) console.log(`\nSurvived: ${survivorOf(mutant)}\n`)
      else console.log(`Caught: ${mutant.path}:${mutant.line}, by ${judge.catcherOf(mutant)}`)
    }
  })
  second.end()
  return survivors.filter(survives).length
}

const main = async (options: Options): Promise<number> => {
  const { list, sample, seed, since = "HEAD", targets } = options
  const files = projectFiles()
  const changed = changedLines(since)
  const all = await findMutants(linesToMutate(options, files, changed))
  if (all.length === 0) {
    const hint = `No line of src or adapters that differs from ${since} has a mutant. Name a path, or use --since.`
    console.log(targets.length === 0 ? hint : "These lines have no mutants.")
    return 0
  }
  const mutants = sample === undefined ? all : sampleOf(all, sample, seed)
  console.log(
    `Found ${all.length} mutants${sample === undefined ? "" : `, and drew ${mutants.length} with seed ${seed}`}.`
  )
  if (list) {
    for (const mutant of mutants) console.log(`\n${diffOf(mutant)}`)
    return 0
  }
  const survived = await judgeAll(mutants, files, new Set(changed.map(({ path }) => path)), options)
  console.log(`${mutants.length - survived} caught, ${survived} survived`)
  return survived === 0 ? 0 : 1
}

// Each copy removes itself, and ends its tests, when the process exits.
process.setMaxListeners(0)
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    console.error("\nmutate: interrupted. Repeat the command to continue.")
    process.exit(128 + constants.signals[signal])
  })
}

try {
  const options = optionsOf(process.argv.slice(2))
  if (options.help) console.log(HELP)
  else process.exitCode = await main(options)
} catch (error) {
  console.error(error instanceof MutateError ? `mutate: ${error.message}` : error)
  process.exit(2)
}
