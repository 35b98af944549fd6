/** The rules that can be switched off, to show what each is for. */
export const switches = {
  // ends of names are final
  stored: "R1 R2: a change is acknowledged when a second node has stored it (H1, H2)",
  living: "R1: a registration is refused while a living node holds the name",
  registrations: "R2: tombstones name registrations, not epochs (H3)",
  carry: "R3: a covered claim becomes a tombstone in the same entry",
  mask: "R3: foreign covered claims are ignored, never edited (H11)",
  tombs: "R9: the tombstones of a dead section are copied before it is dropped (H4)",
  discharge: "R9: a peer's burial mark of a section makes this node's copies of its tombstones superfluous",
  revive: "R9: a burial mark is void once its node is alive again (H9)",
  keepTombs: "R10: a tombstone stays until every member has seen what it ends (H4)",
  everyone: "R10: dead members count, too (H24)",
  buriedByAll: "R10: a section that this node has dropped is dropped by all nodes that stored it",
  frameAge: "R10: a tombstone outlives the requests that were in flight",
  forget: "R11: an evicted node returns with a new boot and an empty store (H24)",
  // failures
  lapse: "R3: a failure only lapses its registrations, and other running copies continue",
  stillLapsed: "R3 R9: a lapse that is copied into another tombstone stays a lapse",
  origin: "R3: the end of a registration also ends all others with its origin",
  endLapsed: "R2: an unregister also ends the registrations that have lapsed",
  // conflicts and failover
  floor: "R1: epochs start above all earlier ones (H5)",
  retries: "R1: a retry is recognised by its registration id (H12)",
  union: "R4 R5: claims have all registrations that they supersede (H16)",
  renew: "R4: a known live copy raises its epoch, and no other is started beside it (H6)",
  lift: "R5: a claim at or below an ended epoch is raised above it (H17)",
  boots: "the order of claims includes boots (H8)",
  released: "R8: a released claim stays until every member has the one that supersedes it (H10)",
  letGo:
    "R8: a released claim is not erased or replaced for a prepared one, whose node may not know yet that it may serve",
  // moves
  prepared: "R6: a prepared copy serves only after the source has closed (H7)",
  above: "R6: a source resumes above the offered epoch",
  withdrawn: "R6: a prepared copy closes when its offer was withdrawn",
  sameLife: "R6: an offer is withdrawn by the lineage that made it, not by a younger one",
  kept: "R6: the source keeps the state until the target serves, and the next holder continues from it",
  takenIn: "R6: the next holder's claim lists that state, so that copies from earlier offers close",
  goLive: "R6: a prepared copy serves by itself when its source has released the name, and takes over if that is gone",
  // merges
  freeze: "R7: a copy that loses a conflict is frozen before its state is sent (H18)",
  merged: "R7: that copy closes only when the surviving claim lists it (H18)",
  once: "R7: the state of each claim is merged once (H18)",
  longer: "R7: the state with the older lineage stays (H6)",
  relay: "R7: a state without a direct connection is sent through a third node (H18)",
  // registrars
  registrar: "H14: the registrar handles all registrations of a name",
  reserve: "H14: the registrar keeps the name reserved while it is being started",
  hold: "H14: a reservation outlives an unanswered start, until the claim arrives or can't arrive any more",
  view: "H15: requests from a node with another view of the members are refused",
  grace: "H15: just after a change of members, the previous registrar is asked first",
  tell: "H15: a previous registrar that is asked adopts the view of its successor, and stops being registrar",
  // membership
  members: "R12: connections begin with an exchange of all known members (H25)",
  observer: "H19: a death needs a second observer where there is one",
  refute: "R14: a node that was declared dead refutes it with a higher incarnation",
  warm: "R13: a node that isn't synced neither registers nor takes over (H13)",
  frames: "R13: frames belong to the boots at both ends of their connection"
} as const

export type Switch = keyof typeof switches
export type Rules = Readonly<Record<Switch, boolean>>

const names = Object.keys(switches) as ReadonlyArray<Switch>

const having = (has: (name: Switch) => boolean): Rules =>
  Object.fromEntries(names.map((name) => [name, has(name)])) as Record<Switch, boolean>

export const allRules: Rules = having(() => true)

export const without = (...missing: ReadonlyArray<string>): Rules => having((name) => !missing.includes(name))

/** The obvious design, without any of the rules: tombstones name epochs, and dead sections are dropped at once. */
export const naive: Rules = having(() => false)
