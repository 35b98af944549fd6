/** Converts a SQLite database to SQL statements, and back. */
import { DatabaseSync } from "node:sqlite"

const using = <A>(file: string, use: (database: DatabaseSync) => A): A => {
  const database = new DatabaseSync(file)
  try {
    return use(database)
  } finally {
    database.close()
  }
}

export const dumpSqlite = (file: string): string =>
  using(file, (database) => {
    const texts = (query: string): Array<string> =>
      database.prepare(query).all().map((row) => String(Object.values(row)[0]))
    const settings = ["auto_vacuum", "journal_mode", "application_id", "user_version"]
      .map((name) => `PRAGMA ${name} = ${texts(`PRAGMA ${name}`)[0]}`)
    const rows = texts("SELECT name FROM sqlite_schema WHERE type = 'table'").flatMap((table) => {
      const values = texts(`SELECT name FROM pragma_table_info('${table}')`).map((column) => `quote("${column}")`)
      return texts(`SELECT 'INSERT INTO "${table}" VALUES (' || ${values.join(" || ', ' || ")} || ')' FROM "${table}"`)
    })
    const schema = texts("SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL")
    return [...settings, "BEGIN", ...schema, ...rows, "COMMIT"].map((statement) => `${statement};\n`).join("")
  })

export const restoreSqlite = (file: string, sql: string): void => using(file, (database) => database.exec(sql))
