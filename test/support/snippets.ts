/** Tests for code blocks: they compile, run, and print the stated output. */
import { beforeAll, expect, it } from "vitest"
import type { Outcome } from "../../scripts/run.ts"
import { checkSnippets, runSnippet, runSnippets, type Snippet, writeSnippets } from "../../scripts/snippets.ts"

export const compilerTime_ms = 180_000
const batchTime_ms = 240_000
export const runTime_ms = 35_000

/** Whether Effect's logger wrote the line: it begins with a time, or is part of a stack trace. */
const isLogged = (line: string): boolean => /^\[\d\d:\d\d:\d\d\.\d{3}\] |^\s+at /.test(line)

export const linesOf = ({ stdout = "" }: Outcome): ReadonlyArray<string> =>
  stdout.split("\n").filter((line) => !isLogged(line)).map((line) => line.trim()).filter((line) => line !== "")

/** A warning of a mistake in the setup, which no example may have. */
const MISTAKE = /WARN.*(\boptions?\b|durable|a restart loses|two copies of the package)/i

const isAsSaid = ({ prints }: Snippet, outcome: Outcome | undefined): boolean =>
  outcome?.code === 0 && !MISTAKE.test(outcome.stdout ?? "") &&
  (prints === undefined || JSON.stringify(linesOf(outcome)) === JSON.stringify(prints))

export const verify = async (snippet: Snippet, folder: string): Promise<void> => {
  const outcome = await runSnippet(snippet, folder)
  expect(outcome.code, `${snippet.where} ended with ${outcome.code}:\n${outcome.output}`).toBe(0)
  expect(outcome.output, snippet.where).not.toMatch(MISTAKE)
  if (snippet.prints !== undefined) expect(linesOf(outcome), snippet.where).toEqual(snippet.prints)
}

export const isOfReadme = ({ where }: Snippet): boolean => where.startsWith("README.md:")

/** A test for the types of all, and one for each that runs; `purpose` names their folder. */
export const itRuns = (snippets: ReadonlyArray<Snippet>, purpose: string): void => {
  const folder = writeSnippets(snippets, purpose)
  const programs = snippets.filter(({ runs }) => runs)
  let ended: ReadonlyMap<Snippet, Outcome>
  beforeAll(async () => {
    ended = await runSnippets(programs, folder)
  }, batchTime_ms)

  it("pass the type checker", async () => {
    const { code, output } = await checkSnippets(snippets, `types-${purpose}`)
    expect(output, `exit code ${code}`).toBe("")
  }, compilerTime_ms)

  for (const snippet of programs) {
    it(`run: ${snippet.where}`, async () => {
      if (isAsSaid(snippet, ended.get(snippet))) return
      // the test has failed: a run of its own only gives a clearer error
      await verify(snippet, folder)
      expect.fail(`${snippet.where} passes alone, but failed in the batch:\n${ended.get(snippet)?.output ?? ""}`)
    }, runTime_ms)
  }
}
