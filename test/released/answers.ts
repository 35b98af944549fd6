/** The table of a survey, whose answers have mixed types. This file runs on 0.5.0 and all later versions. */
import { Schema } from "effect"
import { Process } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"

const Row = Schema.Struct({ v: Schema.Union([Schema.Finite, Schema.String, Schema.Array(Schema.String)]) })
const Answer = Process.make("Answer", { state: Row, protocol: [] })
const Report = Projection.of(Answer, "answers", Row, (row) => row)

/** Writes each value to the row with that name. */
export const write = (table: string, values: Readonly<Record<string, typeof Row.Type["v"]>>) =>
  Projection.sqlTable(Report, { table }).write(
    Object.entries(values).map(([name, v]) => ({ name, key: name, row: { v }, version: 1 }))
  )
