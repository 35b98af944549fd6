// The manual's table of contents, for the sidebar, llms.txt and test/repository/manual.test.ts.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "./run.ts"

const basics = ["install", "start", "concepts", "processes", "calls"]
const services = ["registry", "supervisor", "membership", "handoff", "layers"]

/** The introductory pages, whose examples have type hovers. */
export const mainPath: ReadonlyArray<string> = [...basics, ...services, "timers", "testing", "coming-from"]

type Sections = Readonly<Record<string, ReadonlyArray<string>>>

/** The pages that concern every product. */
export const core: Sections = {
  "Get started": [...basics, "state", "timers", "testing"],
  "The four services": services,
  "Run a cluster": ["backends", "gossip", "postgres", "guarantees", "failures"],
  "Deploy and operate": ["deploy", "upgrading", "migrations", "security", "operate", "backups", "troubleshooting"]
}

/** The further pages that each kind of product needs. */
export const products: Sections = {
  "Orders, payments and jobs": ["sends", "workflows"],
  "Lists, search and reports": ["collections", "projections"],
  "Web apps": ["browsers", "logins", "frameworks"],
  "Chat, games and editors": ["rooms", "yjs"]
}

/** The pages of each section, in the order of reading. */
export const contents: Sections = {
  ...core,
  ...products,
  "More": ["recipes", "coming-from", "command", "monitoring", "performance", "custom-backend"]
}

export const textOf = (page: string): string => readFileSync(join(root, "docs", `${page}.md`), "utf8")

export const titleOf = (page: string): string => /^# (.+)$/m.exec(textOf(page))![1]!
