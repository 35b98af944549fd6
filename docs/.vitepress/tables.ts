import type { State } from "./guides.ts"

/** Gives each cell the heading of its column as `data-label`. On a phone, style.css shows a row as a list of labelled cells. */
export const labelCells = ({ tokens }: State): void => {
  let labels: Array<string> = []
  let column = 0
  for (const [at, token] of tokens.entries()) {
    if (token.type === "table_open") labels = []
    else if (token.type === "tr_open") column = 0
    else if (token.type === "th_open") labels.push(tokens[at + 1]!.children!.map(({ content }) => content).join(""))
    else if (token.type === "td_open") token.attrSet("data-label", labels[column++]!)
  }
}
