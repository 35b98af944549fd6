// The manual's table of contents, for the sidebar, llms.txt and test/repository/manual.test.ts.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "./run.ts"

const basics = ["install", "start", "concepts", "processes", "calls"]
const services = ["registry", "supervisor", "membership", "handoff", "layers"]

/** The introductory pages, whose examples have type hovers. */
export const mainPath: ReadonlyArray<string> = [...basics, ...services, "timers", "testing", "coming-from"]

/** The section whose pages suffice to build and deploy a product. The sidebar numbers them. */
export const COURSE = "Build and deploy in ten pages"

/** The pages of each section, in the order of reading. */
export const contents: Readonly<Record<string, ReadonlyArray<string>>> = {
  [COURSE]: [...basics, "state", "sends", "testing", "backends", "deploy"],
  "The four services": [...services, "coming-from"],
  "More about processes": ["timers", "migrations", "recipes"],
  "Durable data": ["collections", "projections", "workflows"],
  "Backends": ["gossip", "postgres", "custom-backend"],
  "Web": ["browsers", "logins", "frameworks", "rooms", "yjs", "devices"],
  "Operate": ["upgrading", "security", "operate", "backups", "troubleshooting"],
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

/** The sections that the sidebar shows expanded. */
export const openSections: ReadonlyArray<string> = [COURSE, "The four services"]

export const textOf = (page: string): string => readFileSync(join(root, "docs", `${page}.md`), "utf8")

export const titleOf = (page: string): string => /^# (.+)$/m.exec(textOf(page))![1]!
