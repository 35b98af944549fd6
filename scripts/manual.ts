// The manual's table of contents, for the sidebar, llms.txt and test/repository/manual.test.ts.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "./run.ts"

const start = ["install", "start", "concepts", "coming-from"]
const core = ["processes", "calls", "timers", "registry", "supervisor", "membership", "handoff", "layers", "testing"]

/** The introductory pages, whose examples have type hovers. */
export const mainPath: ReadonlyArray<string> = [...start, ...core]

/** The pages of each section, in the order of reading. */
export const contents: Readonly<Record<string, ReadonlyArray<string>>> = {
  "Start": start,
  "Core": core,
  "Backends": ["backends", "gossip", "postgres", "custom-backend"],
  "Durable data": ["state", "migrations", "collections", "projections", "sends", "workflows", "recipes"],
  "Web": ["browsers", "logins", "frameworks", "rooms", "yjs", "devices"],
  "Operate": ["deploy", "upgrading", "security", "operate", "backups", "troubleshooting"],
  "Reference": [
    "guarantees",
    "process-reference",
    "cluster-reference",
    "workflow-reference",
    "web-reference",
    "options",
    "command",
    "monitoring",
    "performance"
  ]
}

/** The sections that the sidebar shows expanded. They suffice to run a cluster. */
export const openSections: ReadonlyArray<string> = ["Start", "Core", "Backends"]

export const textOf = (page: string): string => readFileSync(join(root, "docs", `${page}.md`), "utf8")

export const titleOf = (page: string): string => /^# (.+)$/m.exec(textOf(page))![1]!
