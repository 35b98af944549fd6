/** Maximum number of each kind of event in a history. */
export const budgetNames = [
  "register", // a whole registration at once
  "ask", // a registration, message by message
  "retry", // its caller asks again
  "duplicate", // a request arrives again, late
  "unregister",
  "fail", // a copy is given up
  "increment",
  "move",
  "lose", // a message
  "late", // a gossip message overtaken by others
  "part", // a delta of one section only
  "crash",
  "restart",
  "wrong", // a death that is none
  "cut", // connections, both ways
  "oneWay", // one direction of a connection
  "forget", // the dead have been dead for long
  "join" // of the node that was not there from the start
] as const
export type BudgetName = typeof budgetNames[number]
export type Budget = Readonly<Record<BudgetName, number>>

export const budgetOf = (some: Partial<Budget>): Budget =>
  Object.fromEntries(budgetNames.map((name) => [name, some[name] ?? 0])) as Record<BudgetName, number>
