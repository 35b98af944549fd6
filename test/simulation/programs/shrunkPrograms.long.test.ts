/** Shrunk programs of failed seeds, as `npm run sim -- --programs` has printed them. */
import { expect, it } from "@effect/vitest"
import { violationsOf } from "./judge.ts"
import type { Program } from "./program.ts"

const holds = (title: string, program: Program): void =>
  it(title, async () => expect(await violationsOf(program)).toEqual([]))

holds("a node that has started during a database outage fetches the states left on other nodes", {
  seed: 140304,
  backend: "strict",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["u", "v"],
  options: { reentrant: true, ensure: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 60,
    body: [{
      kind: "call",
      target: "u",
      body: [{
        kind: "guardedCall",
        target: "self",
        body: [],
        also: [{
          kind: "call",
          target: "u",
          body: [{ kind: "mark" }, {
            kind: "fork",
            variant: "detached",
            body: [{ kind: "call", target: "v", body: [] }]
          }]
        }, {
          kind: "call",
          target: "self",
          body: [{ kind: "fault", target: "self", fault: { kind: "databaseOutage", forMs: 15000 } }, {
            kind: "fault",
            target: "self",
            ms: 7500,
            fault: { kind: "addNode", forMs: 500 }
          }]
        }]
      }]
    }]
  }]
})

holds("the rollback of a reentrant call that has timed out spares the later changes of its caller", {
  seed: 201539,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 20,
  names: ["r"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{
      kind: "call",
      target: "r",
      body: [
        {
          kind: "call",
          target: "r",
          body: [{
            kind: "call",
            target: "r",
            body: [{ kind: "call", target: "self", ms: 6, body: [{ kind: "call", target: "r", body: [] }] }, {
              kind: "call",
              target: "self",
              body: []
            }]
          }]
        },
        { kind: "mark" },
        { kind: "leave", target: "r", key: 0 }
      ]
    }]
  }]
})

holds("the rollback of a reentrant call that has timed out spares a later stream", {
  seed: 200717,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["p"],
  options: { reentrant: true, snapshot: { every: "call", groupCommit: true } },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "p",
      body: [{
        kind: "after",
        key: 1,
        ms: 300,
        body: [{
          kind: "call",
          target: "p",
          ms: 1,
          body: [{
            kind: "call",
            target: "p",
            body: [{ kind: "stream", target: "p", variant: "pull", count: 1, ms: 5, body: [{ kind: "mark" }] }]
          }]
        }, {
          kind: "stream",
          target: "p",
          variant: "pull",
          count: 1,
          ms: 0,
          body: [{ kind: "after", key: 0, ms: 5, body: [] }],
          also: [{ kind: "sleep", ms: 0 }]
        }]
      }]
    }]
  }]
})

holds("`list` and `exists` agree about a name whose deletion the database has lost", {
  seed: 201010,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u"],
  options: { reentrant: true },
  hooks: [{
    place: "run",
    times: 1,
    body: [{
      kind: "call",
      target: "self",
      body: [{ kind: "read", target: "self", body: [{ kind: "call", target: "u", body: [] }] }]
    }]
  }],
  clients: [{
    node: 0,
    atMs: 10,
    body: [{
      kind: "call",
      target: "u",
      body: [{ kind: "call", target: "self", body: [{ kind: "unregister", target: "self" }] }]
    }, { kind: "fault", target: "self", fault: { kind: "lostWrites", forMs: 40000 } }]
  }]
})

holds("a timer doesn't run again while the store has the record of another instance", {
  seed: 203832,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["p"],
  options: { idleTimeout: 8000 },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }, {
    place: "stop",
    times: 2,
    body: [{ kind: "cast", target: "p", body: [] }, {
      kind: "fault",
      target: "self",
      fault: { kind: "offline", forMs: 15000 }
    }, { kind: "fault", target: "p", fault: { kind: "deployIndex", forMs: 3000 } }]
  }],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "p",
      body: [{
        kind: "cast",
        target: "self",
        body: [{ kind: "after", key: 0, ms: 35000, body: [{ kind: "send", target: "self", body: [], also: [] }] }]
      }]
    }]
  }]
})

holds("a stream whose send is discarded after a restart fails", {
  seed: 210737,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u"],
  options: {},
  hooks: [],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{ kind: "stream", target: "u", variant: "pull", count: 1, ms: 0, body: [] }, {
      kind: "stream",
      target: "u",
      variant: "pull",
      count: 2,
      ms: 0,
      body: [{ kind: "send", target: "u", body: [], also: [] }]
    }]
  }, {
    node: 0,
    atMs: 1500,
    body: [{ kind: "call", target: "u", body: [] }, { kind: "call", target: "u", body: [{ kind: "die", count: 1 }] }]
  }]
})

holds("a graceful stop that costs the quorum stores the last changes, on a strict backend", {
  seed: 200869,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["y", "z"],
  options: { reentrant: true, snapshot: { every: 500 }, placement: "quorum" },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "call",
      target: "y",
      body: [{
        kind: "call",
        target: "z",
        body: [{
          kind: "call",
          target: "y",
          body: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 3000 } }]
        }]
      }, { kind: "call", target: "self", body: [{ kind: "mark" }] }]
    }]
  }]
})

holds("a graceful stop that costs the quorum stores the last changes, on gossip", {
  seed: 208631,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["u"],
  options: { reentrant: true, snapshot: { every: 500 }, placement: "quorum" },
  hooks: [],
  clients: [{
    node: 2,
    atMs: 300,
    body: [{
      kind: "call",
      target: "u",
      body: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 40000 } }, {
        kind: "call",
        target: "self",
        body: [{ kind: "mark" }]
      }]
    }]
  }]
})

holds("a move waits for a write that is under way, so that the first call at its target succeeds", {
  seed: 219415,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 20,
  names: ["w", "x", "y"],
  options: { snapshot: { every: "call", replicas: 1 }, ensure: true, index: true },
  hooks: [{ place: "run", times: 2, body: [{ kind: "call", target: "self", body: [] }] }],
  clients: [{ node: 1, atMs: 15, body: [{ kind: "call", target: "w", body: [{ kind: "mark" }] }] }, {
    node: 1,
    atMs: 0,
    body: [{ kind: "call", target: "y", body: [{ kind: "sleep", ms: 5 }] }, { kind: "inspect", target: "x" }, {
      kind: "call",
      target: "y",
      body: [{ kind: "fault", target: "self", fault: { kind: "addNode", forMs: 3000 } }, { kind: "mark" }]
    }]
  }]
})

holds("the last node reports the lost state of a process that was starting when it began to leave", {
  seed: 250775,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s", "t"],
  options: { ensure: true },
  hooks: [{ place: "init", times: 2, body: [{ kind: "sleep", ms: 100 }] }],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{ kind: "fault", target: "t", fault: { kind: "restartAll", forMs: 3000 } }, {
      kind: "call",
      target: "s",
      body: [{ kind: "mark" }]
    }]
  }]
})

holds("a full stop of a sworm with a quorum stores a change made outside a turn", {
  seed: 250333,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["x"],
  options: { placement: "quorum" },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 900,
    body: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 40000 } }]
  }, {
    node: 1,
    atMs: 15,
    body: [{
      kind: "call",
      target: "x",
      body: [{ kind: "sleep", ms: 50 }, { kind: "sleep", ms: 50 }, {
        kind: "fork",
        variant: "scoped",
        body: [{ kind: "mark" }]
      }]
    }]
  }]
})

holds("a call through `ensure` whose look-up uses up its time fails with Timeout", {
  seed: 251326,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w", "x", "y"],
  options: { idleTimeout: 30, ensure: true },
  hooks: [{ place: "init", times: 4, body: [{ kind: "sleep", ms: 1200 }] }, {
    place: "run",
    times: 4,
    body: [{ kind: "sleep", ms: 100 }, {
      kind: "stream",
      target: "self",
      variant: "push",
      count: 2,
      ms: 0,
      body: [{
        kind: "stream",
        target: "self",
        variant: "push",
        count: 99,
        ms: 0,
        body: [{
          kind: "race",
          body: [{ kind: "stream", target: "x", variant: "pull", count: 99, ms: 0, body: [], also: [] }],
          also: []
        }]
      }]
    }]
  }],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [{
        kind: "stream",
        target: "y",
        variant: "push",
        count: 99,
        ms: 100,
        body: [{ kind: "call", target: "w", body: [{ kind: "mark" }] }],
        also: [{ kind: "call", target: "x", body: [] }]
      }]
    },
    { node: 0, atMs: 30, body: [{ kind: "stream", target: "y", variant: "pull", count: 1, ms: 100, body: [] }] },
    {
      node: 0,
      atMs: 10,
      body: [{
        kind: "stream",
        target: "w",
        variant: "pull",
        count: 99,
        ms: 10,
        body: [{ kind: "sleep", ms: 1200 }, { kind: "sleep", ms: 1200 }, { kind: "call", target: "x", ms: 1, body: [] }]
      }]
    },
    { node: 0, atMs: 0, body: [{ kind: "call", target: "y", body: [{ kind: "mark" }] }] }
  ]
})

holds("a cast from init doesn't wait for a receiver whose init waits for the sender", {
  seed: 254440,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["s", "t"],
  options: { idleTimeout: 1000 },
  hooks: [{
    place: "init",
    times: 2,
    body: [{ kind: "join", target: "s", key: 1 }, { kind: "publish", key: 1, body: [] }]
  }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "join", target: "t", key: 1 }] }, {
    node: 0,
    atMs: 3600,
    body: [{ kind: "join", target: "t", key: 0 }]
  }]
})

holds("a handler that a restart has overtaken can't make a reentrant call", {
  seed: 254999,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["r", "s", "t"],
  options: { reentrant: true, snapshot: { every: 500 } },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{ kind: "stream", target: "t", variant: "push", count: 99, ms: 0, body: [{ kind: "emit" }] }, {
      kind: "call",
      target: "r",
      body: [{
        kind: "uninterruptible",
        body: [{ kind: "link", key: 0 }, { kind: "call", target: "self", body: [{ kind: "mark" }] }]
      }]
    }]
  }, {
    node: 1,
    atMs: 0,
    body: [{ kind: "link", key: 0 }, { kind: "call", target: "s", body: [{ kind: "die", count: 1 }] }]
  }]
})

holds("a middleware that a restart has overtaken can't set a timer by a reentrant call", {
  seed: 257826,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r", "s"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    { node: 2, atMs: 1200, body: [{ kind: "call", target: "r", body: [{ kind: "die", count: 1 }] }] },
    { node: 0, atMs: 0, body: [{ kind: "call", target: "s", body: [] }] },
    { node: 2, atMs: 15, body: [{ kind: "link", key: 0 }] },
    {
      node: 0,
      atMs: 1200,
      body: [{
        kind: "guardedCall",
        target: "s",
        body: [],
        also: [{ kind: "call", target: "s", body: [{ kind: "sleep", ms: 100 }] }, {
          kind: "call",
          target: "self",
          body: [{
            kind: "call",
            target: "self",
            body: [{ kind: "cron", key: 0, ms: 5000, body: [] }, { kind: "mark" }]
          }]
        }]
      }]
    }
  ]
})

holds("`ensure` uses a running process although the registering node has left without answering", {
  seed: 261202,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["x", "y"],
  options: { ensure: true },
  hooks: [{
    place: "init",
    times: 4,
    body: [{
      kind: "after",
      key: 0,
      ms: 0,
      body: [{ kind: "fault", target: "self", fault: { kind: "restartNode", forMs: 15000 } }]
    }]
  }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "call", target: "y", body: [] }] }, {
    node: 1,
    atMs: 0,
    body: [{ kind: "call", target: "x", body: [] }]
  }, { node: 2, atMs: 0, body: [{ kind: "call", target: "x", body: [] }] }]
})

holds("a registration is retried if its host loses the quorum during init", {
  seed: 262620,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["x"],
  options: { ensure: true, placement: "quorum" },
  hooks: [{
    place: "acquire",
    times: 4,
    body: [{ kind: "fault", target: "self", fault: { kind: "stall", forMs: 3000 } }]
  }, { place: "init", times: 1, body: [{ kind: "sleep", ms: 5 }] }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "call", target: "x", body: [] }] }]
})

holds("the calls of a new instance acknowledge no change by a handler of the previous instance", {
  seed: 263525,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["t", "u"],
  options: { idleTimeout: 30, reentrant: true, ensure: true, index: true },
  hooks: [],
  clients: [{ node: 1, atMs: 1500, body: [{ kind: "call", target: "t", body: [] }] }, {
    node: 1,
    atMs: 0,
    body: [{
      kind: "call",
      target: "t",
      body: [{ kind: "mark" }, {
        kind: "ensuring",
        body: [{
          kind: "call",
          target: "t",
          body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 15000 } }]
        }],
        also: [{ kind: "call", target: "u", body: [] }]
      }]
    }]
  }]
})

holds("a shutdown stores a group `join` whose write is under way", {
  seed: 265444,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["p", "q"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "call",
      target: "p",
      body: [{ kind: "fault", target: "q", fault: { kind: "restartAll", forMs: 15000 } }, {
        kind: "send",
        target: "self",
        variant: "start",
        body: [],
        also: []
      }]
    }]
  }, { node: 0, atMs: 0, body: [{ kind: "join", target: "p", key: 1 }, { kind: "join", target: "p", key: 1 }] }]
})

holds("an alias that is removed while its write is under way leaves the store", {
  seed: 266319,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 20,
  names: ["t"],
  options: {},
  hooks: [],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{
      kind: "call",
      target: "t",
      body: [{ kind: "sleep", ms: 100 }, { kind: "unalias", target: "t", key: 0 }, {
        kind: "unalias",
        target: "self",
        key: 0
      }]
    }]
  }, { node: 1, atMs: 100, body: [{ kind: "alias", target: "t", key: 0 }] }]
})

holds("a change reaches a process that maxResident passivates as soon as it wakes", {
  seed: 268280,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 100,
  names: ["q", "r", "s"],
  options: { maxResident: 1 },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 50,
    body: [{
      kind: "stream",
      target: "q",
      variant: "pull",
      count: 1,
      ms: 0,
      body: [{ kind: "call", target: "q", body: [{ kind: "sleep", ms: 300 }] }, { kind: "unlink", target: "r" }],
      also: []
    }]
  }, { node: 0, atMs: 0, body: [{ kind: "adopt", target: "connection", ms: 0, variant: "replace" }] }]
})

holds("a watch reports that a node which was cut off has deleted a sleeping temporary process", {
  seed: 277422,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["v"],
  options: { restart: "temporary", idleTimeout: 8000, snapshot: { every: 500 } },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [
    { node: 2, atMs: 10, body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 40000 } }] },
    { node: 2, atMs: 1500, body: [{ kind: "watch" }] }
  ]
})

holds("a node that has missed the departure of other nodes regains its majority", {
  seed: 281689,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["p", "q"],
  options: { placement: "keepMajority" },
  hooks: [],
  clients: [{
    node: 2,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "q",
      body: [{
        kind: "call",
        target: "p",
        body: [{
          kind: "send",
          target: "q",
          body: [{ kind: "fault", target: "self", fault: { kind: "deploySchedule", forMs: 15000 } }, {
            kind: "fault",
            target: "q",
            ms: 7500,
            fault: { kind: "offline", forMs: 15000 }
          }],
          also: []
        }]
      }]
    }]
  }]
})

holds("a leaving node lets a prepared instance serve before it closes that instance", {
  seed: 299085,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 20,
  names: ["u", "v"],
  options: {},
  hooks: [],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "v",
      body: [{
        kind: "fork",
        variant: "scoped",
        body: [{ kind: "fault", target: "v", fault: { kind: "restartAll", forMs: 15000 } }, { kind: "mark" }]
      }]
    }]
  }]
})

holds("the timeout of `ensure` doesn't count the start that follows a stop of its process", {
  seed: 341108,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 100,
  names: ["u"],
  options: { ensure: true },
  hooks: [{ place: "acquire", times: 4, body: [{ kind: "sleep", ms: 300 }, { kind: "sleep", ms: 50 }] }],
  clients: [{
    node: 1,
    atMs: 150,
    body: [{
      kind: "call",
      target: "u",
      body: [{ kind: "both", body: [{ kind: "call", target: "u", body: [] }], also: [] }]
    }]
  }, {
    node: 2,
    atMs: 1500,
    body: [{ kind: "call", target: "u", body: [] }, {
      kind: "call",
      target: "u",
      body: [{ kind: "both", body: [{ kind: "call", target: "self", body: [] }], also: [] }]
    }]
  }, {
    node: 0,
    atMs: 5,
    body: [{ kind: "call", target: "u", body: [{ kind: "unalias", target: "u", key: 0 }] }, {
      kind: "call",
      target: "u",
      body: [{ kind: "fault", target: "u", fault: { kind: "offline", forMs: 3000 } }, { kind: "mark" }]
    }]
  }, { node: 2, atMs: 150, body: [] }]
})

holds("a warning reports a change that an uninterruptible turn keeps from a shutdown's last commit", {
  seed: 341834,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["x"],
  options: { reentrant: true, ensure: true },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 300,
    body: [{
      kind: "call",
      target: "x",
      body: [{
        kind: "uninterruptibleCall",
        target: "x",
        body: [{
          kind: "both",
          body: [{ kind: "stream", target: "x", variant: "pull", count: 99, ms: 1200, body: [] }],
          also: []
        }]
      }]
    }]
  }, {
    node: 2,
    atMs: 0,
    body: [{
      kind: "call",
      target: "x",
      body: [{
        kind: "send",
        target: "x",
        body: [{
          kind: "fork",
          variant: "scoped",
          body: [{ kind: "call", target: "self", body: [] }, { kind: "call", target: "x", body: [] }, { kind: "mark" }]
        }],
        also: []
      }]
    }]
  }, {
    node: 1,
    atMs: 30,
    body: [{
      kind: "stream",
      target: "x",
      variant: "push",
      count: 2,
      ms: 0,
      body: [{ kind: "call", target: "x", body: [] }],
      also: [{ kind: "fault", target: "x", fault: { kind: "deploySchedule", forMs: 3000 } }]
    }]
  }, {
    node: 0,
    atMs: 30,
    body: [{
      kind: "call",
      target: "x",
      body: [{
        kind: "stream",
        target: "x",
        variant: "pull",
        count: 99,
        ms: 0,
        body: [{ kind: "call", target: "x", body: [] }]
      }]
    }]
  }]
})

holds("a turn fails if a call of its middleware is rolled back after a change in place", {
  seed: 335886,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["x"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 10,
    body: [{
      kind: "guardedCall",
      target: "x",
      body: [],
      also: [{ kind: "call", target: "x", body: [{ kind: "mutate" }, { kind: "interrupt", count: 2 }] }]
    }]
  }]
})

holds("a warning reports the discarded change of a stream whose reader leaves before the error", {
  seed: 401160,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["s"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "stream",
      target: "s",
      variant: "push",
      count: 1,
      ms: 1200,
      body: [{ kind: "emit" }, {
        kind: "fork",
        variant: "scoped",
        body: [{
          kind: "race",
          body: [{ kind: "call", target: "self", body: [{ kind: "setMetadata", target: "self" }] }],
          also: [{ kind: "mark" }]
        }]
      }]
    }]
  }]
})

holds("an alias waits for several starts that time out in a row", {
  seed: 413328,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["x"],
  options: { startTimeout: 1000, ensure: true, index: true },
  hooks: [{ place: "init", times: 4, body: [{ kind: "sleep", ms: 6000 }] }],
  clients: [{ node: 0, atMs: 15, body: [{ kind: "call", target: "x", body: [] }] }, {
    node: 0,
    atMs: 100,
    body: [{ kind: "alias", target: "x", key: 0 }]
  }, {
    node: 0,
    atMs: 15,
    body: [{ kind: "call", target: "x", body: [] }, { kind: "call", target: "x", body: [] }, {
      kind: "read",
      target: "x",
      body: []
    }]
  }, { node: 0, atMs: 0, body: [{ kind: "call", target: "x", body: [] }] }]
})

holds("the crash of a temporary process on a node without a lease doesn't delete its successor", {
  seed: 404174,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["r", "s"],
  options: { restart: "temporary", snapshot: { every: 500 } },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [{
    node: 1,
    atMs: 18000,
    body: [{ kind: "call", target: "r", body: [] }, { kind: "call", target: "s", body: [{ kind: "mark" }] }]
  }, { node: 0, atMs: 1500, body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 40000 } }] }]
})

holds("a link waits for a name that is deleted again and again", {
  seed: 414318,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["w", "x", "y"],
  options: { ensure: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 1500,
    body: [{
      kind: "read",
      target: "w",
      body: [{
        kind: "call",
        target: "self",
        body: [{ kind: "ensuring", body: [], also: [{ kind: "unregister", target: "self" }] }]
      }]
    }]
  }, {
    node: 1,
    atMs: 1500,
    body: [{ kind: "stream", target: "y", variant: "pull", count: 2, ms: 1200, body: [{ kind: "link", key: 0 }] }]
  }, {
    node: 0,
    atMs: 0,
    body: [{
      kind: "call",
      target: "y",
      body: [{
        kind: "after",
        key: 0,
        ms: 100,
        body: [{
          kind: "every",
          key: 0,
          ms: 110,
          body: [{
            kind: "stream",
            target: "w",
            variant: "push",
            count: 99,
            ms: 100,
            body: [{ kind: "stream", target: "x", variant: "push", count: 2, ms: 5, body: [] }],
            also: []
          }]
        }]
      }]
    }]
  }]
})

holds("a monitor of an alias reports no deletion while the claim on its node is behind the store", {
  seed: 404933,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["t"],
  options: {},
  hooks: [],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 40000 } }] }, {
    node: 0,
    atMs: 0,
    body: [{
      kind: "call",
      target: "t",
      body: [{ kind: "fork", variant: "scoped", body: [{ kind: "alias", target: "self", key: 1 }] }]
    }]
  }, { node: 1, atMs: 0, body: [{ kind: "monitor", target: "t1" }] }]
})

holds("a watch may keep a sleeping process whose registration the database has lost", {
  seed: 409274,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r", "s"],
  options: { idleTimeout: 30 },
  hooks: [],
  clients: [{ node: 0, atMs: 5, body: [{ kind: "watch" }] }, {
    node: 0,
    atMs: 0,
    body: [{ kind: "sleep", ms: 1200 }, {
      kind: "call",
      target: "s",
      body: [{
        kind: "cast",
        target: "s",
        body: [{ kind: "fault", target: "r", fault: { kind: "lostWrites", forMs: 40000 } }]
      }]
    }]
  }]
})

holds("the guarantees hold if a temporary process crashes during the finalizer of a read", {
  seed: 417566,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u"],
  options: { restart: "temporary" },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [{
    node: 0,
    atMs: 1500,
    body: [{
      kind: "read",
      target: "u",
      body: [{
        kind: "both",
        body: [{
          kind: "ensuring",
          body: [{
            kind: "call",
            target: "self",
            body: [{ kind: "fault", target: "self", fault: { kind: "serviceOutage", forMs: 15000 } }]
          }],
          also: [{ kind: "sleep", ms: 6000 }]
        }],
        also: [{ kind: "fail" }]
      }]
    }]
  }]
})

holds("an uninterruptible handler that outlasts a shutdown is not committed", {
  seed: 719759,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["w"],
  options: { reentrant: true, ensure: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "uninterruptibleCall",
      target: "w",
      body: [{
        kind: "ensuring",
        body: [{
          kind: "call",
          target: "self",
          body: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 15000 } }]
        }, {
          kind: "stream",
          target: "self",
          variant: "push",
          count: 2,
          ms: 300,
          body: [{ kind: "call", target: "w", body: [] }]
        }],
        also: [{ kind: "mark" }]
      }]
    }]
  }]
})

holds("the target of a move serves when the database becomes unavailable", {
  seed: 722015,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 100,
  names: ["w", "x", "y"],
  options: {},
  hooks: [{
    place: "init",
    times: 2,
    body: [{
      kind: "every",
      key: 0,
      ms: 10,
      body: [{ kind: "fault", target: "x", ms: 3, fault: { kind: "addNode", forMs: 3000 } }]
    }]
  }],
  clients: [{
    node: 0,
    atMs: 300,
    body: [{
      kind: "call",
      target: "w",
      body: [{
        kind: "fork",
        variant: "scoped",
        body: [{ kind: "fault", target: "x", fault: { kind: "databaseOutage", forMs: 40000 } }]
      }]
    }]
  }, {
    node: 1,
    atMs: 10,
    body: [{ kind: "call", target: "y", body: [{ kind: "sleep", ms: 1200 }] }, {
      kind: "call",
      target: "w",
      body: [{ kind: "mark" }]
    }]
  }]
})

holds("a claim from a newer record doesn't hide the node that still has the last state", {
  seed: 1000,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 100,
  names: ["x", "y", "z"],
  options: { snapshot: { every: 500 } },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [
        { kind: "call", target: "x", body: [{ kind: "mark" }] },
        {
          kind: "fault",
          ms: 0,
          fault: { kind: "move", forMs: 3000 },
          target: "x"
        },
        { kind: "sleep", ms: 200 },
        {
          kind: "fault",
          fault: { kind: "databaseOutage", forMs: 15000 }
        },
        { kind: "sleep", ms: 5500 },
        { kind: "call", target: "x", body: [{ kind: "mark" }] }
      ]
    }
  ]
})

holds("the guarantees hold if two paused instances are merged long after their partition", {
  seed: 784712,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 20,
  names: ["x", "y", "z"],
  options: { snapshot: { every: "call", replicas: 1 }, ensure: true },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{ kind: "call", target: "x", body: [{ kind: "call", target: "y", ms: 1201, body: [] }] }]
  }, {
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "z",
      body: [{ kind: "fault", target: "z", fault: { kind: "offline", forMs: 15000 } }]
    }]
  }, {
    node: 1,
    atMs: 0,
    body: [{ kind: "call", target: "x", body: [{ kind: "link", key: 1 }] }, {
      kind: "call",
      target: "x",
      body: [{ kind: "after", key: 0, ms: 1200, body: [{ kind: "removeRange", key: 0, count: 4 }] }, {
        kind: "put",
        key: 1
      }]
    }]
  }, {
    node: 0,
    atMs: 100,
    body: [{
      kind: "read",
      target: "y",
      body: [{
        kind: "cast",
        target: "self",
        body: [{ kind: "read", target: "self", body: [{ kind: "call", target: "x", body: [{ kind: "mark" }] }] }, {
          kind: "fault",
          target: "self",
          ms: 100,
          fault: { kind: "serviceOutage", forMs: 40000 }
        }]
      }]
    }]
  }]
})

holds("a stream shows no change that a move leaves behind", {
  seed: 784881,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["q", "r"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 300,
    body: [{
      kind: "read",
      target: "r",
      body: [{
        kind: "stream",
        target: "q",
        variant: "push",
        count: 1,
        ms: 0,
        body: [{ kind: "fault", target: "self", fault: { kind: "move", forMs: 15000 } }, {
          kind: "stream",
          target: "q",
          variant: "push",
          count: 2,
          ms: 1200,
          body: [{ kind: "call", target: "r", body: [] }, { kind: "mark" }]
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if a process serves before an outage keeps its first claim from the store", {
  seed: 815691,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["w"],
  options: {},
  hooks: [{
    place: "run",
    times: 4,
    body: [{
      kind: "fork",
      variant: "scoped",
      body: [{
        kind: "call",
        target: "w",
        body: [{
          kind: "fork",
          variant: "detached",
          body: [{
            kind: "call",
            target: "w",
            body: [{ kind: "fault", target: "w", fault: { kind: "databaseOutage", forMs: 15000 } }, { kind: "mark" }]
          }]
        }]
      }]
    }]
  }],
  clients: []
})

holds("a link waits for a move that an uninterruptible fork holds up", {
  seed: 817951,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["v", "w"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "guardedCall",
      target: "w",
      body: [{
        kind: "fork",
        variant: "scoped",
        body: [{ kind: "uninterruptible", body: [{ kind: "call", target: "w", body: [] }] }]
      }],
      also: [{ kind: "fault", target: "self", fault: { kind: "move", forMs: 500 } }]
    }]
  }, { node: 0, atMs: 0, body: [{ kind: "link", key: 1 }] }]
})

holds("a stalled node doesn't apply the group change of its first turn twice", {
  seed: 822278,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["s", "t"],
  options: { idleTimeout: 30, reentrant: true },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{
      kind: "guardedCall",
      target: "t",
      body: [],
      also: [{ kind: "join", target: "self", key: 0 }, {
        kind: "call",
        target: "self",
        body: [{ kind: "both", body: [], also: [{ kind: "call", target: "self", body: [] }] }]
      }]
    }]
  }, {
    node: 1,
    atMs: 5,
    body: [{
      kind: "call",
      target: "t",
      body: [{ kind: "leave", target: "self", key: 1 }, { kind: "call", target: "s", body: [] }]
    }]
  }, {
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "t",
      body: [{ kind: "fault", target: "self", fault: { kind: "stall", forMs: 15000 } }, {
        kind: "alias",
        target: "self",
        key: 1
      }]
    }, { kind: "call", target: "t", body: [{ kind: "join", target: "self", key: 1 }] }]
  }]
})

holds("a stream that removes an empty range has no effect", {
  seed: 844116,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u", "v"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "stream",
      target: "v",
      variant: "pull",
      count: 99,
      ms: 0,
      body: [{
        kind: "stream",
        target: "u",
        variant: "pull",
        count: 99,
        ms: 0,
        body: [{ kind: "removeRange", key: 2, count: 4 }, { kind: "emit" }, {
          kind: "stream",
          target: "self",
          variant: "push",
          count: 1,
          ms: 0,
          body: [],
          also: [{ kind: "call", target: "self", body: [{ kind: "die", count: 1 }] }]
        }]
      }],
      also: []
    }]
  }]
})

holds("the guarantees hold if a timer is due exactly at the postponed wake-up for the timer that it replaced", {
  seed: 854420,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r"],
  options: { mailboxCapacity: 0, idleTimeout: 30 },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "call",
      target: "r",
      body: [{
        kind: "every",
        key: 1,
        ms: 15,
        body: [{
          kind: "after",
          key: 0,
          ms: 6000,
          body: [{ kind: "after", key: 0, ms: 100, body: [] }, { kind: "after", key: 1, ms: 5, body: [] }]
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if the finalizer of a child fiber calls its own process", {
  seed: 866998,
  backend: "strict",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["s", "t"],
  options: {},
  hooks: [],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "s",
      body: [{
        kind: "ensuring",
        body: [{
          kind: "fork",
          variant: "child",
          body: [{ kind: "ensuring", body: [], also: [{ kind: "call", target: "s", body: [] }] }]
        }],
        also: [{ kind: "leave", target: "t", key: 0 }, { kind: "fork", variant: "scoped", body: [{ kind: "mark" }] }]
      }]
    }]
  }]
})

holds("a start whose caller has left waits for the finalizers of its failed init", {
  seed: 401184,
  backend: "strict",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["u"],
  options: { ensure: true },
  hooks: [
    {
      place: "acquire",
      skips: 1,
      times: 2,
      body: [{ kind: "resource", body: [{ kind: "sleep", ms: 300 }] }]
    },
    { place: "init", times: 4, body: [{ kind: "die", count: 2 }] }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "u", body: [] }] },
    {
      node: 2,
      atMs: 50,
      body: [
        { kind: "timeout", ms: 50, body: [{ kind: "call", target: "u", body: [] }] },
        { kind: "call", target: "u", body: [] }
      ]
    }
  ]
})

holds("unregister waits until the source of a move has passed the name on", {
  seed: 400635,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["w"],
  options: {},
  hooks: [
    {
      place: "run",
      times: 1,
      body: [{ kind: "resource", body: [{ kind: "sleep", ms: 11000 }] }]
    }
  ],
  clients: [
    {
      node: 1,
      atMs: 0,
      body: [{ kind: "fault", target: "self", fault: { kind: "restartNode", forMs: 15000 } }]
    },
    { node: 1, atMs: 1500, body: [{ kind: "unregister", target: "w" }] }
  ]
})

holds("a shutdown doesn't interrupt a client that waits for a wake", {
  seed: 400418,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["v", "w"],
  options: { idleTimeout: 30 },
  hooks: [],
  clients: [
    {
      node: 1,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "v",
          body: [{ kind: "fault", target: "self", ms: 3, fault: { kind: "restartAll", forMs: 3000 } }]
        },
        { kind: "join", target: "w", key: 0 }
      ]
    }
  ]
})

holds("a change of a name waits while the failed wake of its process is retried", {
  seed: 400524,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["v", "w"],
  options: { idleTimeout: 30 },
  hooks: [],
  clients: [
    { node: 0, atMs: 5000, body: [{ kind: "setMetadata", target: "w" }] },
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "v",
          body: [{ kind: "fault", target: "self", fault: { kind: "failingInit", forMs: 40000 } }]
        }
      ]
    }
  ]
})

holds("the late stop hook of an earlier, idle instance doesn't close the current instance", {
  seed: 400655,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 100,
  names: ["p", "r"],
  options: { idleTimeout: 30 },
  hooks: [
    {
      place: "run",
      times: 4,
      body: [{ kind: "uninterruptible", body: [{ kind: "sleep", ms: 27000 }] }]
    }
  ],
  clients: [{ node: 0, atMs: 15, body: [{ kind: "call", target: "p", body: [{ kind: "stop" }] }] }]
})

holds("a send is not delivered while its slow `returned` hook runs", {
  seed: 501859,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w", "x"],
  options: { ensure: true },
  hooks: [],
  clients: [
    {
      node: 1,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "x",
          body: [{ kind: "send", target: "w", body: [], also: [{ kind: "sleep", ms: 9000 }] }]
        }
      ]
    },
    { node: 0, atMs: 1500, body: [{ kind: "call", target: "w", body: [] }] }
  ]
})

holds("the guarantees hold if a state correction ends a stream that was fully read", {
  seed: 501449,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["x"],
  options: {},
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [
        {
          kind: "stream",
          target: "x",
          variant: "pull",
          count: 1,
          ms: 1200,
          body: [
            { kind: "call", target: "x", body: [{ kind: "sleep", ms: 5 }] },
            { kind: "emit" },
            { kind: "mark" }
          ]
        }
      ]
    },
    {
      node: 1,
      atMs: 0,
      body: [{ kind: "fault", target: "self", fault: { kind: "correction", forMs: 500 } }]
    }
  ]
})

holds("the guarantees hold if the handler of one overdue timer replaces another overdue timer", {
  seed: 502399,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["p"],
  options: { idleTimeout: 30 },
  hooks: [
    {
      place: "init",
      times: 4,
      body: [
        {
          kind: "after",
          key: 1,
          ms: 35000,
          body: [{ kind: "after", key: 1, ms: 35000, body: [] }]
        }
      ]
    },
    {
      place: "run",
      times: 4,
      body: [
        {
          kind: "after",
          key: 0,
          ms: 35000,
          body: [{ kind: "after", key: 1, ms: 35000, body: [] }]
        }
      ]
    }
  ],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "follow", target: "p" }] }]
})

holds("the guarantees hold if a waiting cast fills the mailbox", {
  seed: 502743,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["s"],
  options: { mailboxCapacity: 0, idleTimeout: 30 },
  hooks: [
    { place: "acquire", times: 2, body: [{ kind: "join", target: "s", key: 0 }] },
    {
      place: "run",
      times: 2,
      body: [
        { kind: "resource", body: [{ kind: "sleep", ms: 11000 }] },
        {
          kind: "ensuring",
          body: [{ kind: "wait" }],
          also: [{ kind: "publish", key: 0, body: [] }]
        }
      ]
    }
  ],
  clients: [{ node: 1, atMs: 9500, body: [{ kind: "call", target: "s", body: [] }] }]
})

holds("the guarantees hold if the handler of a send unregisters the sender from a race", {
  seed: 502916,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r", "s"],
  options: {},
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 1200,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            {
              kind: "send",
              target: "s",
              variant: "start",
              body: [
                {
                  kind: "race",
                  body: [{ kind: "unregister", target: "r" }],
                  also: [{ kind: "unregister", target: "r" }]
                }
              ],
              also: []
            }
          ]
        }
      ]
    }
  ]
})

holds("a change that outlives its node is logged", {
  seed: 502973,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 100,
  names: ["t", "u"],
  options: { idleTimeout: 30, ensure: true },
  hooks: [
    {
      place: "init",
      times: 1,
      body: [
        { kind: "join", target: "t", key: 0 },
        { kind: "every", key: 0, ms: 35010, body: [{ kind: "relay", body: [] }] }
      ]
    },
    {
      place: "run",
      times: 2,
      body: [
        {
          kind: "fork",
          variant: "detached",
          body: [
            { kind: "call", target: "self", body: [{ kind: "join", target: "self", key: 1 }] },
            { kind: "mark" }
          ]
        }
      ]
    },
    {
      place: "stop",
      times: 2,
      body: [
        {
          kind: "publish",
          key: 1,
          body: [
            {
              kind: "fault",
              target: "self",
              fault: { kind: "restartAll", forMs: 15000, isLocal: true }
            },
            { kind: "setMetadata", target: "self" }
          ]
        }
      ]
    }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "u", body: [] }] },
    {
      node: 0,
      atMs: 0,
      body: [{ kind: "timeout", ms: 20, body: [{ kind: "call", target: "t", body: [] }] }]
    },
    {
      node: 0,
      atMs: 20,
      body: [{ kind: "inspect", target: "u" }, { kind: "join", target: "u", key: 0 }]
    }
  ]
})

holds("the guarantees hold if a call to another sworm times out after a restart", {
  seed: 502975,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["p", "q", "r"],
  options: {},
  hooks: [
    {
      place: "init",
      times: 1,
      body: [
        {
          kind: "after",
          key: 1,
          ms: 0,
          body: [
            {
              kind: "relay",
              body: [
                {
                  kind: "fault",
                  target: "p",
                  ms: 3,
                  fault: { kind: "restartAll", forMs: 40000, isLocal: true }
                },
                { kind: "sleep", ms: 22000 }
              ]
            }
          ]
        }
      ]
    }
  ],
  clients: []
})

holds("the stored state of a move outlasts a target that stalls before it serves", {
  seed: 503287,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["t", "u"],
  options: {},
  hooks: [
    {
      place: "stop",
      times: 4,
      body: [
        { kind: "fault", target: "self", fault: { kind: "stall", forMs: 40000, isSecond: true } },
        { kind: "sleep", ms: 100 }
      ]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 300,
      body: [
        {
          kind: "call",
          target: "t",
          body: [
            {
              kind: "race",
              body: [
                {
                  kind: "every",
                  key: 1,
                  ms: 110,
                  body: [
                    {
                      kind: "call",
                      target: "u",
                      body: [
                        {
                          kind: "fault",
                          target: "self",
                          fault: { kind: "restartNode", forMs: 40000 }
                        },
                        { kind: "die", count: 2 }
                      ]
                    }
                  ]
                },
                { kind: "relay", body: [] }
              ],
              also: [{ kind: "mark" }]
            }
          ]
        }
      ]
    }
  ]
})

holds("a group `join` fails if its restarting process closes before the change is stored", {
  seed: 503869,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 100,
  names: ["s", "t", "u"],
  options: { restart: "permanent", placement: "keepMajority" },
  hooks: [
    {
      place: "run",
      times: 2,
      body: [
        {
          kind: "ensuring",
          body: [{ kind: "leave", target: "self", key: 1 }, { kind: "stop" }],
          also: [{ kind: "call", target: "self", body: [{ kind: "unalias", target: "self", key: 0 }] }]
        }
      ]
    },
    { place: "stop", times: 4, body: [{ kind: "join", target: "self", key: 0 }] }
  ],
  clients: [
    {
      node: 2,
      atMs: 1500,
      body: [
        { kind: "fault", target: "s", fault: { kind: "partition", forMs: 3000 } },
        { kind: "fault", target: "u", fault: { kind: "restartAll", forMs: 15000 } }
      ]
    },
    { node: 1, atMs: 1500, body: [{ kind: "link", key: 0 }] }
  ]
})

holds("an uninterruptible handler that has outlasted its caller's timeout may call that caller", {
  seed: 504054,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["v", "w"],
  options: { idleTimeout: 30 },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "w",
          body: [
            {
              kind: "uninterruptibleCall",
              target: "v",
              ms: 51,
              body: [{ kind: "sleep", ms: 300 }, { kind: "call", target: "w", body: [] }]
            }
          ]
        }
      ]
    }
  ]
})

holds("a brutal shutdown logs the changes that outlive their node", {
  seed: 300463,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 20,
  names: ["t", "u", "v"],
  options: { shutdownTimeout: "brutal", ensure: true },
  hooks: [
    {
      place: "run",
      times: 2,
      body: [
        {
          kind: "ensuring",
          body: [
            {
              kind: "stream",
              target: "self",
              variant: "pull",
              count: 2,
              ms: 0,
              body: [],
              also: [{ kind: "sleep", ms: 18000 }]
            }
          ],
          also: [
            { kind: "mark" },
            {
              kind: "call",
              target: "self",
              body: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 3000 } }]
            }
          ]
        }
      ]
    }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "v", body: [] }] },
    {
      node: 0,
      atMs: 1500,
      body: [
        { kind: "setMetadata", target: "u" },
        { kind: "join", target: "u", key: 1 },
        { kind: "setMetadata", target: "t" }
      ]
    },
    {
      node: 0,
      atMs: 0,
      body: [
        { kind: "call", target: "t", ms: 1, body: [] },
        { kind: "call", target: "u", body: [] },
        { kind: "leave", target: "t", key: 1 }
      ]
    },
    { node: 0, atMs: 60, body: [{ kind: "call", target: "t", body: [] }] }
  ]
})

holds("the guarantees hold if a change of metadata precedes the second instance of a partition", {
  seed: 71083,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["p", "q", "r"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    {
      node: 2,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            {
              kind: "call",
              target: "self",
              body: [
                {
                  kind: "call",
                  target: "self",
                  body: [
                    {
                      kind: "fault",
                      target: "self",
                      fault: { kind: "offline", forMs: 40000, isLocal: true }
                    }
                  ]
                }
              ]
            }
          ]
        }
      ]
    },
    {
      node: 0,
      atMs: 5000,
      body: [{ kind: "call", target: "p", body: [{ kind: "setMetadata", target: "q" }] }]
    }
  ]
})

holds("the guarantees hold if two of three nodes leave a sworm that needs a quorum", {
  seed: 71389,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["r", "s"],
  options: { placement: "quorum" },
  hooks: [],
  clients: [
    {
      node: 2,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            {
              kind: "after",
              key: 0,
              ms: 5,
              body: [
                { kind: "read", target: "s", body: [{ kind: "call", target: "r", body: [] }] },
                {
                  kind: "every",
                  key: 1,
                  ms: 1210,
                  body: [
                    { kind: "fault", target: "self", fault: { kind: "restartNode", forMs: 3000 } },
                    { kind: "fault", target: "s", fault: { kind: "restartNode", forMs: 500 } }
                  ]
                }
              ]
            },
            { kind: "mark" }
          ]
        }
      ]
    }
  ]
})

holds("a failover serves only once the store has its claim", {
  seed: 504293,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 100,
  names: ["u"],
  options: { snapshot: { every: "call" } },
  hooks: [{ place: "init", times: 4, body: [{ kind: "sleep", ms: 5500 }] }],
  clients: [
    {
      node: 0,
      atMs: 150,
      body: [
        {
          kind: "call",
          target: "u",
          body: [
            {
              kind: "fork",
              variant: "detached",
              body: [
                { kind: "fault", target: "self", fault: { kind: "offline", forMs: 15000 } },
                {
                  kind: "fault",
                  target: "self",
                  ms: 13500,
                  fault: { kind: "databaseOutage", forMs: 40000 }
                }
              ]
            }
          ]
        }
      ]
    },
    { node: 0, atMs: 5000, body: [{ kind: "call", target: "u", body: [{ kind: "mark" }] }] }
  ]
})

holds("the stored state of a move outlasts a target that restarts before it serves", {
  seed: 505228,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s", "u"],
  options: {},
  hooks: [
    {
      place: "stop",
      times: 4,
      body: [{ kind: "fault", target: "self", fault: { kind: "kill", forMs: 500, isSecond: true } }]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "u",
          body: [
            { kind: "mark" },
            { kind: "fault", target: "self", fault: { kind: "deployVersion", forMs: 3000 } }
          ]
        }
      ]
    }
  ]
})

holds("the next instance returns the stored response of a stalled node", {
  seed: 506937,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["x"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "call", target: "x", body: [] }] },
    {
      node: 1,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "x",
          body: [
            {
              kind: "call",
              target: "x",
              body: [{ kind: "fault", target: "self", fault: { kind: "stall", forMs: 40000 } }]
            },
            { kind: "mark" }
          ]
        }
      ]
    }
  ]
})

holds("the guarantees hold if a process is linked to one that has already exceeded its restart limit", {
  seed: 507774,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["u", "v"],
  options: { restartLimit: { max: 0, within: 5000 }, reentrant: true },
  hooks: [
    {
      place: "run",
      times: 1,
      body: [
        { kind: "resource", body: [{ kind: "sleep", ms: 5500 }] },
        { kind: "call", target: "u", body: [{ kind: "unalias", target: "v", key: 0 }] }
      ]
    }
  ],
  clients: [
    {
      node: 1,
      atMs: 100,
      body: [
        {
          kind: "call",
          target: "v",
          body: [
            {
              kind: "stream",
              target: "v",
              variant: "push",
              count: 99,
              ms: 0,
              body: [
                { kind: "stream", target: "u", variant: "pull", count: 1, ms: 0, body: [], also: [] }
              ]
            }
          ]
        }
      ]
    },
    { node: 0, atMs: 5000, body: [{ kind: "link", key: 0 }] },
    {
      node: 1,
      atMs: 0,
      body: [{ kind: "call", target: "u", body: [{ kind: "die", count: 1 }] }]
    }
  ]
})

holds("the guarantees hold if a node begins to leave while a move waits for its stop hook", {
  seed: 509113,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["w", "x"],
  options: { shutdownTimeout: "infinite" },
  hooks: [
    {
      place: "acquire",
      times: 2,
      body: [{ kind: "resource", body: [{ kind: "sleep", ms: 100 }] }]
    },
    { place: "stop", times: 4, body: [{ kind: "call", target: "w", body: [] }] }
  ],
  clients: [
    {
      node: 1,
      atMs: 1500,
      body: [
        {
          kind: "stream",
          target: "w",
          variant: "push",
          count: 2,
          ms: 0,
          body: [
            {
              kind: "stream",
              target: "x",
              variant: "pull",
              count: 1,
              ms: 1200,
              body: [
                {
                  kind: "fault",
                  target: "w",
                  fault: { kind: "deployVersion", forMs: 500, isLocal: true }
                }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("the guarantees hold if a lost lease interrupts a handler before its nested call", {
  seed: 509467,
  backend: "strict",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["v"],
  options: { idleTimeout: 30, reentrant: true },
  hooks: [{ place: "stop", times: 1, body: [{ kind: "call", target: "self", body: [] }] }],
  clients: [
    {
      node: 1,
      atMs: 1,
      body: [
        {
          kind: "call",
          target: "v",
          body: [{ kind: "fault", target: "v", fault: { kind: "databaseOutage", forMs: 40000 } }]
        }
      ]
    },
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "v",
          body: [
            { kind: "mark" },
            { kind: "call", target: "self", body: [{ kind: "sleep", ms: 4500 }] }
          ]
        }
      ]
    }
  ]
})

holds("a correction of the stored state drops the memo", {
  seed: 509731,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["t", "u"],
  options: { ensure: true },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [
        { kind: "call", target: "t", body: [] },
        { kind: "call", target: "u", body: [{ kind: "mark" }] }
      ]
    },
    { node: 0, atMs: 30, body: [{ kind: "call", target: "u", body: [{ kind: "mark" }] }] },
    {
      node: 0,
      atMs: 1500,
      body: [{ kind: "fault", target: "u", fault: { kind: "correction", forMs: 15000, isLocal: true } }]
    }
  ]
})

holds("a rollback discards the timer of a stream", {
  seed: 510295,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["q", "r"],
  options: { snapshot: { every: "call", groupCommit: true } },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [
        { kind: "setMetadata", target: "r" },
        {
          kind: "stream",
          target: "q",
          variant: "pull",
          count: 2,
          ms: 20,
          body: [{ kind: "link", key: 1 }, { kind: "every", key: 1, ms: 30, body: [] }]
        }
      ]
    },
    {
      node: 1,
      atMs: 3,
      body: [
        {
          kind: "stream",
          target: "r",
          variant: "push",
          count: 2,
          ms: 0,
          body: [],
          also: [
            {
              kind: "call",
              target: "q",
              body: [
                {
                  kind: "read",
                  target: "r",
                  body: [
                    {
                      kind: "stream",
                      target: "q",
                      variant: "push",
                      count: 2,
                      ms: 0,
                      body: [],
                      also: []
                    }
                  ]
                }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("a stop on a node that is cut off deletes the instance that has taken over", {
  seed: 510568,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["r", "s"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [{ kind: "fault", target: "r", fault: { kind: "offline", forMs: 15000 } }]
    },
    {
      node: 0,
      atMs: 12000,
      body: [
        {
          kind: "call",
          target: "r",
          body: [{ kind: "call", target: "s", body: [{ kind: "mark" }] }]
        }
      ]
    },
    {
      node: 1,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "s",
          body: [{ kind: "call", target: "self", body: [{ kind: "stop" }] }]
        }
      ]
    }
  ]
})

holds("the guarantees hold if a stalled node is killed before it can report its state", {
  seed: 510902,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s", "t"],
  options: {},
  hooks: [{ place: "acquire", times: 4, body: [{ kind: "cast", target: "self", body: [] }] }],
  clients: [
    {
      node: 0,
      atMs: 1,
      body: [
        { kind: "call", target: "s", body: [{ kind: "mark" }] },
        {
          kind: "call",
          target: "t",
          body: [
            {
              kind: "cast",
              target: "self",
              body: [
                { kind: "fault", target: "s", fault: { kind: "stall", forMs: 40000 } },
                { kind: "fault", target: "t", ms: 20003, fault: { kind: "killAll", forMs: 500 } }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("the guarantees hold if a node is killed before a crash reaches the linked process", {
  seed: 510951,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["v", "w"],
  options: { idleTimeout: 8000 },
  hooks: [
    { place: "run", times: 2, body: [{ kind: "resource", body: [{ kind: "sleep", ms: 1200 }] }] }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "link", key: 1 }] },
    {
      node: 0,
      atMs: 8000,
      body: [{ kind: "call", target: "v", body: [{ kind: "die", count: 1 }] }]
    },
    {
      node: 0,
      atMs: 9200,
      body: [
        { kind: "fault", target: "self", fault: { kind: "kill", forMs: 3000 } },
        { kind: "call", target: "w", body: [] }
      ]
    }
  ]
})

holds("a rejected write rolls the memo back after a wake", {
  seed: 511206,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["x", "y"],
  options: { idleTimeout: 30, reentrant: true },
  hooks: [
    {
      place: "run",
      times: 4,
      body: [
        {
          kind: "ensuring",
          body: [{ kind: "uninterruptible", body: [{ kind: "sleep", ms: 6000 }] }],
          also: [
            {
              kind: "after",
              key: 1,
              ms: 100,
              body: [{ kind: "call", target: "y", body: [{ kind: "mark" }] }]
            }
          ]
        }
      ]
    }
  ],
  clients: [
    { node: 0, atMs: 1500, body: [{ kind: "call", target: "y", body: [{ kind: "mark" }] }] },
    {
      node: 1,
      atMs: 0,
      body: [{ kind: "fault", target: "self", fault: { kind: "partition", forMs: 15000 } }]
    },
    { node: 0, atMs: 1500, body: [{ kind: "putMeta", key: 0 }] }
  ]
})

holds("the guarantees hold if a stalled handler finishes its nested call after a takeover", {
  seed: 511385,
  backend: "strict",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["p"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    {
      node: 1,
      atMs: 1200,
      body: [
        {
          kind: "call",
          target: "p",
          body: [
            { kind: "fault", target: "self", fault: { kind: "stall", forMs: 40000 } },
            { kind: "call", target: "p", body: [{ kind: "sleep", ms: 100 }, { kind: "mark" }] }
          ]
        }
      ]
    }
  ]
})

holds("a paused process doesn't restart after a stall that has outlasted the lease", {
  seed: 511626,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 2,
  names: ["p"],
  options: {},
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [
    {
      node: 2,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "p",
          body: [
            { kind: "fault", target: "p", fault: { kind: "serviceOutage", forMs: 15000 } },
            { kind: "fault", target: "self", ms: 13500, fault: { kind: "stall", forMs: 15000 } }
          ]
        }
      ]
    }
  ]
})

holds("a finalizer's `ensure` doesn't wait for a start during the last node's shutdown", {
  seed: 512267,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["t", "u"],
  options: { shutdownTimeout: 15000, idleTimeout: 1000, ensure: true },
  hooks: [
    {
      place: "run",
      times: 4,
      body: [
        {
          kind: "ensuring",
          body: [{ kind: "wait" }],
          also: [{ kind: "call", target: "self", body: [] }]
        }
      ]
    }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "u", body: [] }] },
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "t",
          body: [{ kind: "fault", target: "t", ms: 1503, fault: { kind: "restartAll", forMs: 15000 } }]
        }
      ]
    }
  ]
})

holds("no periodic snapshot is taken in the middle of a keyed call", {
  seed: 512890,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["r", "s"],
  options: { idleTimeout: 1000, reentrant: true, snapshot: { every: 500 } },
  hooks: [],
  clients: [
    { node: 2, atMs: 0, body: [{ kind: "call", target: "r", body: [] }, { kind: "link", key: 0 }] },
    {
      node: 2,
      atMs: 9500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [{ kind: "call", target: "s", body: [{ kind: "die", count: 1 }] }]
        }
      ]
    },
    {
      node: 1,
      atMs: 9500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            {
              kind: "keyedCall",
              target: "self",
              key: 1,
              body: [
                { kind: "after", key: 0, ms: 100, body: [] },
                { kind: "call", target: "self", body: [{ kind: "renew", target: "s" }] }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("the changes of a finalizer that outlives its node during a database outage are logged", {
  seed: 513702,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["p", "q", "r"],
  options: { shutdownTimeout: 50 },
  hooks: [
    {
      place: "run",
      times: 2,
      body: [
        {
          kind: "ensuring",
          body: [{ kind: "wait" }],
          also: [
            { kind: "join", target: "q", key: 0 },
            { kind: "join", target: "p", key: 1 },
            { kind: "mark" }
          ]
        }
      ]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            { kind: "fault", target: "self", fault: { kind: "databaseOutage", forMs: 15000 } },
            {
              kind: "fault",
              target: "self",
              fault: { kind: "restartAll", forMs: 15000, isLocal: true }
            }
          ]
        }
      ]
    }
  ]
})

holds("a crash discards a timer that `acquire` has set", {
  seed: 514299,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s"],
  options: { idleTimeout: 1000, snapshot: { every: "call", groupCommit: true } },
  hooks: [
    {
      place: "acquire",
      skips: 1,
      times: 1,
      body: [{ kind: "every", key: 1, ms: 35010, body: [] }]
    }
  ],
  clients: [
    {
      node: 1,
      atMs: 1200,
      body: [{ kind: "call", target: "s", body: [{ kind: "die", count: 1 }] }]
    }
  ]
})

holds("a group `join` that a second one replaces is not acknowledged without a quorum", {
  seed: 503869,
  backend: "gossip",
  durable: true,
  nodes: 3,
  storeMs: 100,
  names: ["s", "t", "u"],
  options: { restart: "permanent", placement: "keepMajority" },
  hooks: [
    {
      place: "run",
      times: 2,
      body: [
        {
          kind: "ensuring",
          body: [{ kind: "leave", target: "self", key: 1 }, { kind: "stop" }],
          also: [{ kind: "call", target: "self", body: [{ kind: "unalias", target: "self", key: 0 }] }]
        }
      ]
    },
    { place: "stop", times: 4, body: [{ kind: "join", target: "self", key: 0 }] }
  ],
  clients: [
    {
      node: 2,
      atMs: 1500,
      body: [
        { kind: "fault", target: "s", fault: { kind: "partition", forMs: 3000 } },
        { kind: "fault", target: "u", ms: 2703, fault: { kind: "restartAll", forMs: 15000 } }
      ]
    },
    { node: 1, atMs: 1500, body: [{ kind: "link", key: 0 }] }
  ]
})

holds("a call through `ensure` fails after the time limit of a registration", {
  seed: 515067,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["w", "x"],
  options: { shutdownTimeout: "infinite", idleTimeout: 30, ensure: true },
  hooks: [
    {
      place: "run",
      times: 4,
      body: [{ kind: "ensuring", body: [], also: [{ kind: "call", target: "x", body: [] }] }]
    }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "w", body: [] }] },
    {
      node: 1,
      atMs: 1500,
      body: [{ kind: "call", target: "x", body: [{ kind: "call", target: "w", body: [] }] }]
    },
    {
      node: 1,
      atMs: 1500,
      body: [{ kind: "call", target: "w", body: [{ kind: "unregister", target: "x" }] }]
    }
  ]
})

holds("no periodic snapshot is taken while a keyed call waits for a reentrant call", {
  seed: 512890,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["r", "s"],
  options: { idleTimeout: 1000, reentrant: true, snapshot: { every: 500 } },
  hooks: [],
  clients: [
    { node: 2, atMs: 0, body: [{ kind: "call", target: "r", body: [] }, { kind: "link", key: 0 }] },
    {
      node: 2,
      atMs: 8000,
      body: [{ kind: "call", target: "s", body: [{ kind: "sleep", ms: 6000 }] }]
    },
    {
      node: 2,
      atMs: 9500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [{ kind: "call", target: "s", body: [{ kind: "die", count: 1 }] }]
        }
      ]
    },
    {
      node: 1,
      atMs: 9500,
      body: [
        {
          kind: "call",
          target: "r",
          body: [
            {
              kind: "keyedCall",
              target: "self",
              key: 1,
              body: [
                { kind: "after", key: 0, ms: 100, body: [] },
                { kind: "call", target: "self", body: [{ kind: "renew", target: "s" }] }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("a circular call after a nested handler has died is rejected without running", {
  seed: 206432,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{ kind: "keyedCall", target: "w", key: 0, body: [] }, {
      kind: "call",
      target: "w",
      body: [{
        kind: "uninterruptible",
        body: [
          { kind: "call", target: "self", body: [{ kind: "die", count: 1 }] },
          { kind: "keyedCall", target: "self", key: 0, body: [] }
        ]
      }]
    }]
  }]
})

holds("a stream whose changes are discarded doesn't list its timer", {
  seed: 7029,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 20,
  names: ["t", "u"],
  options: { ensure: true },
  hooks: [],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "stream",
          target: "t",
          variant: "push",
          count: 2,
          ms: 0,
          body: [{ kind: "send", target: "self", variant: "start", body: [], also: [] }],
          also: [{ kind: "sleep", ms: 300 }, { kind: "every", key: 1, ms: 310, body: [] }]
        }
      ]
    },
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "timeout",
          ms: 50,
          body: [{ kind: "call", target: "t", body: [{ kind: "call", target: "u", body: [] }] }]
        }
      ]
    },
    { node: 0, atMs: 150, body: [{ kind: "call", target: "t", body: [] }] }
  ]
})

holds("the guarantees hold if a read that a deletion has interrupted waits for the next start", {
  seed: 600556,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["w"],
  options: { idleTimeout: 30, reentrant: true, snapshot: { every: "call", replicas: 1 }, ensure: true },
  hooks: [],
  clients: [
    {
      node: 2,
      atMs: 1500,
      body: [
        {
          kind: "read",
          target: "w",
          body: [
            {
              kind: "call",
              target: "w",
              body: [{ kind: "fork", variant: "scoped", body: [{ kind: "stop" }] }, { kind: "mark" }]
            }
          ]
        }
      ]
    },
    { node: 0, atMs: 300, body: [{ kind: "call", target: "w", body: [] }] },
    {
      node: 0,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "w",
          body: [
            {
              kind: "fork",
              variant: "child",
              body: [
                {
                  kind: "fork",
                  variant: "scoped",
                  body: [
                    { kind: "uninterruptible", body: [{ kind: "call", target: "self", body: [] }] }
                  ]
                }
              ]
            },
            {
              kind: "relay",
              body: [
                {
                  kind: "call",
                  target: "w",
                  body: [
                    {
                      kind: "fork",
                      variant: "scoped",
                      body: [{ kind: "unregister", target: "self" }]
                    }
                  ]
                }
              ]
            }
          ]
        }
      ]
    }
  ]
})

holds("a shutdown ends `run` after an outage that has used up its time", {
  seed: 600615,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["t"],
  options: {},
  hooks: [
    {
      place: "run",
      times: 4,
      body: [
        {
          kind: "ensuring",
          body: [
            {
              kind: "publish",
              key: 0,
              body: [
                {
                  kind: "fault",
                  target: "t",
                  fault: { kind: "databaseOutage", forMs: 40000, isLocal: true }
                },
                {
                  kind: "fault",
                  target: "self",
                  ms: 36000,
                  fault: { kind: "restartAll", forMs: 500 }
                }
              ]
            },
            { kind: "wait" }
          ],
          also: [{ kind: "mark" }]
        }
      ]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [{ kind: "call", target: "t", body: [] }, { kind: "join", target: "t", key: 0 }]
    }
  ]
})

holds("a deletion doesn't wait for a sender that pauses after too many crashes", {
  seed: 602483,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w"],
  options: {},
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "join", target: "w", key: 0 }] },
    {
      node: 2,
      atMs: 0,
      body: [
        {
          kind: "multicall",
          key: 0,
          body: [
            { kind: "fault", target: "self", fault: { kind: "serviceOutage", forMs: 40000 } },
            { kind: "send", target: "w", body: [], also: [] }
          ]
        }
      ]
    },
    { node: 2, atMs: 1500, body: [{ kind: "unregister", target: "w" }] }
  ]
})

holds("the guarantees hold if a move has ended although the stop hook of its source is still running", {
  seed: 603874,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["v", "w"],
  options: {},
  hooks: [
    {
      place: "init",
      times: 4,
      body: [{ kind: "fault", target: "self", fault: { kind: "kill", forMs: 3000, isSecond: true } }]
    },
    { place: "acquire", times: 1, body: [] },
    { place: "stop", times: 4, body: [{ kind: "call", target: "self", body: [] }] }
  ],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "call", target: "w", body: [{ kind: "mark" }] }] },
    {
      node: 1,
      atMs: 1500,
      body: [
        {
          kind: "call",
          target: "v",
          body: [{ kind: "fault", target: "w", fault: { kind: "restartNode", forMs: 40000 } }]
        }
      ]
    }
  ]
})

holds("a shutdown that waits for a finalizer stores the earlier changes meanwhile", {
  seed: 604758,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["q", "s"],
  options: { idleTimeout: 8000 },
  hooks: [
    {
      place: "stop",
      times: 4,
      body: [
        {
          kind: "fault",
          target: "self",
          fault: { kind: "databaseOutage", forMs: 40000, isSecond: true }
        }
      ]
    },
    {
      place: "run",
      times: 4,
      body: [
        { kind: "resource", variant: "dies", body: [{ kind: "sleep", ms: 11000 }] },
        {
          kind: "ensuring",
          body: [{ kind: "wait" }],
          also: [
            { kind: "mark" },
            { kind: "fault", target: "q", fault: { kind: "restartAll", forMs: 500 } }
          ]
        }
      ]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "q",
          body: [
            {
              kind: "send",
              target: "q",
              variant: "start",
              body: [{ kind: "link", key: 0 }],
              also: []
            }
          ]
        }
      ]
    }
  ]
})

holds("a registration that times out doesn't wait for the cleanup of its start", {
  seed: 604946,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u"],
  options: { ensure: true },
  hooks: [
    {
      place: "acquire",
      skips: 1,
      times: 2,
      body: [{ kind: "resource", variant: "dies", body: [{ kind: "sleep", ms: 22000 }] }]
    },
    { place: "init", times: 2, body: [{ kind: "sleep", ms: 33000 }] }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "u", body: [] }] },
    { node: 0, atMs: 1500, body: [{ kind: "call", target: "u", ms: 301, body: [] }] }
  ]
})

holds("a call through `ensure` doesn't wait for the cleanup of a later start", {
  seed: 605035,
  backend: "gossip",
  durable: false,
  nodes: 3,
  storeMs: 2,
  names: ["q", "r"],
  options: { restart: "temporary", ensure: true },
  hooks: [
    {
      place: "acquire",
      skips: 1,
      times: 4,
      body: [{ kind: "resource", body: [{ kind: "sleep", ms: 11000 }] }]
    },
    { place: "init", times: 4, body: [{ kind: "sleep", ms: 50 }] },
    { place: "run", times: 1000, body: [{ kind: "poll" }] }
  ],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "call", target: "q", ms: 6, body: [] }] },
    {
      node: 1,
      atMs: 0,
      body: [
        { kind: "fault", target: "r", fault: { kind: "serviceOutage", forMs: 40000, isLocal: true } }
      ]
    }
  ]
})

holds("a move that waits for `run` stores the earlier changes meanwhile", {
  seed: 607436,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["v", "w"],
  options: {},
  hooks: [
    {
      place: "run",
      times: 1,
      body: [
        {
          kind: "ensuring",
          body: [
            {
              kind: "call",
              target: "v",
              body: [
                {
                  kind: "after",
                  key: 1,
                  ms: 5,
                  body: [{ kind: "fault", target: "self", fault: { kind: "deployIndex", forMs: 3000 } }]
                }
              ]
            },
            { kind: "wait" }
          ],
          also: [
            { kind: "mark" },
            { kind: "call", target: "w", body: [{ kind: "leave", target: "v", key: 1 }] }
          ]
        }
      ]
    }
  ],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "call", target: "w", body: [] }] },
    { node: 1, atMs: 15, body: [{ kind: "link", key: 1 }] },
    {
      node: 0,
      atMs: 1500,
      body: [{ kind: "call", target: "v", body: [{ kind: "die", count: 2 }] }]
    }
  ]
})

holds("the stop hook of a reset that is never stored changes nothing", {
  seed: 609716,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["q", "r"],
  options: { index: true },
  hooks: [
    {
      place: "stop",
      times: 2,
      body: [{ kind: "mark" }, { kind: "call", target: "self", body: [] }]
    }
  ],
  clients: [
    {
      node: 0,
      atMs: 1500,
      body: [
        { kind: "fault", target: "q", ms: 1800, fault: { kind: "restartAll", forMs: 3000 } },
        { kind: "reset", target: "r" }
      ]
    }
  ]
})

holds("the guarantees hold if a shutdown closes a linked process before it can follow a crash", {
  seed: 610162,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u", "v"],
  options: {},
  hooks: [],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "link", key: 0 }] },
    {
      node: 0,
      atMs: 8000,
      body: [
        { kind: "call", target: "u", body: [{ kind: "die", count: 1 }] },
        { kind: "call", target: "u", body: [{ kind: "die", count: 2 }] }
      ]
    },
    {
      node: 0,
      atMs: 9500,
      body: [
        {
          kind: "call",
          target: "u",
          body: [
            { kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 15000 } },
            { kind: "die", count: 2 }
          ]
        }
      ]
    },
    {
      node: 0,
      atMs: 8005,
      body: [{ kind: "call", target: "u", body: [{ kind: "die", count: 1 }] }]
    }
  ]
})

holds("an interrupted call doesn't wait for the cleanup of its first start", {
  seed: 610757,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["x", "z"],
  options: { ensure: true },
  hooks: [
    {
      place: "acquire",
      times: 1,
      body: [{ kind: "resource", body: [{ kind: "sleep", ms: 5500 }] }, { kind: "sleep", ms: 27000 }]
    }
  ],
  clients: [
    {
      node: 1,
      atMs: 20,
      body: [{ kind: "call", target: "z", body: [{ kind: "call", target: "x", ms: 2, body: [] }] }]
    }
  ]
})

holds("the model doesn't treat a change as stored because a read saw it before its commit", {
  seed: 611271,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["x"],
  options: { snapshot: { every: "call", groupCommit: true } },
  hooks: [],
  clients: [
    { node: 0, atMs: 9500, body: [{ kind: "call", target: "x", body: [{ kind: "mark" }] }] },
    {
      node: 1,
      atMs: 9500,
      body: [
        { kind: "read", target: "x", body: [] },
        { kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 40000 } }
      ]
    }
  ]
})

holds("a late write of the previous instance doesn't reject the first turn of the next one", {
  seed: 611768,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 20,
  names: ["p"],
  options: { reentrant: true },
  hooks: [],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "call", target: "p", body: [] }] },
    { node: 1, atMs: 1500, body: [{ kind: "call", target: "p", ms: 1201, body: [] }] },
    {
      node: 1,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "p",
          body: [
            { kind: "sleep", ms: 1200 },
            {
              kind: "keyedCall",
              target: "p",
              key: 1,
              body: [
                {
                  kind: "fault",
                  target: "self",
                  fault: { kind: "offline", forMs: 3000, isLocal: true }
                },
                { kind: "fault", target: "p", ms: 2703, fault: { kind: "deployIndex", forMs: 500 } },
                { kind: "call", target: "p", body: [{ kind: "interrupt", count: 2 }] }
              ]
            }
          ]
        },
        { kind: "call", target: "p", body: [{ kind: "mark" }] }
      ]
    },
    { node: 1, atMs: 1200, body: [{ kind: "call", target: "p", body: [] }] },
    { node: 0, atMs: 1500, body: [] },
    { node: 0, atMs: 5000, body: [{ kind: "call", target: "p", ms: 101, body: [] }] }
  ]
})

holds("the guarantees hold if a node is killed before a stop hook, and the re-registered process sleeps", {
  seed: 613663,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["q"],
  options: { idleTimeout: 1000, ensure: true },
  hooks: [
    {
      place: "run",
      times: 4,
      body: [{ kind: "uninterruptible", body: [{ kind: "sleep", ms: 4500 }] }]
    }
  ],
  clients: [
    { node: 1, atMs: 50, body: [{ kind: "call", target: "q", body: [{ kind: "stop" }] }] },
    { node: 1, atMs: 12000, body: [{ kind: "call", target: "q", body: [] }] },
    {
      node: 1,
      atMs: 1500,
      body: [{ kind: "fault", target: "self", fault: { kind: "kill", forMs: 40000 } }]
    }
  ]
})

holds("the first call after a failover is accepted with `mailboxCapacity: 0`", {
  seed: 700578,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["p"],
  options: { mailboxCapacity: 0 },
  hooks: [{ place: "run", times: 1, body: [] }],
  clients: []
})

holds("the guarantees hold if a timer from init fires on the side of a partition that can't store it", {
  seed: 700792,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["x"],
  options: {},
  hooks: [{
    place: "init",
    skips: 1,
    times: 2,
    body: [{ kind: "after", key: 1, ms: 10, body: [{ kind: "mark" }] }, { kind: "sleep", ms: 1200 }]
  }, { place: "run", times: 2, body: [{ kind: "every", key: 0, ms: 35010, body: [] }] }],
  clients: [{
    node: 1,
    atMs: 0,
    body: [{
      kind: "call",
      target: "x",
      body: [{
        kind: "every",
        key: 0,
        ms: 20,
        body: [{ kind: "fault", target: "self", fault: { kind: "partition", forMs: 40000 } }, {
          kind: "fault",
          target: "self",
          ms: 36010,
          fault: { kind: "restartAll", forMs: 500 }
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if the node of a link is killed while one of its processes pauses", {
  seed: 701328,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 100,
  names: ["v", "w"],
  options: {},
  hooks: [{
    place: "stop",
    times: 2,
    body: [{
      kind: "cast",
      target: "v",
      body: [{
        kind: "cast",
        target: "self",
        body: [{ kind: "leave", target: "self", key: 0 }, { kind: "die", count: 2 }, { kind: "die", count: 1 }]
      }]
    }]
  }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "link", key: 0 }] }, {
    node: 0,
    atMs: 9500,
    body: [{ kind: "fault", target: "self", fault: { kind: "kill", forMs: 15000 } }]
  }, { node: 0, atMs: 8005, body: [{ kind: "call", target: "v", body: [{ kind: "die", count: 1 }] }] }]
})

holds("the guarantees hold if a failover finds a stale claim while the previous instance waits for its removal", {
  seed: 705551,
  backend: "strict",
  durable: true,
  nodes: 3,
  storeMs: 20,
  names: ["s", "t"],
  options: { idleTimeout: 1000, reentrant: true, index: true },
  hooks: [{
    place: "init",
    times: 4,
    body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 3000, isLocal: true, isSecond: true } }, {
      kind: "sleep",
      ms: 5
    }]
  }, {
    place: "acquire",
    times: 1,
    body: [{ kind: "resource", body: [{ kind: "sleep", ms: 5 }, { kind: "sleep", ms: 0 }] }, { kind: "sleep", ms: 5 }, {
      kind: "sleep",
      ms: 5
    }, { kind: "sleep", ms: 20 }]
  }],
  clients: [{
    node: 2,
    atMs: 0,
    body: [{ kind: "call", target: "s", body: [{ kind: "mark" }] }, { kind: "follow", target: "s" }]
  }, {
    node: 1,
    atMs: 12000,
    body: [{
      kind: "call",
      target: "s",
      body: [{
        kind: "send",
        target: "s",
        variant: "start",
        body: [{ kind: "send", target: "t", variant: "start", body: [{ kind: "relay", body: [] }], also: [] }],
        also: []
      }]
    }]
  }, {
    node: 0,
    atMs: 0,
    body: [{ kind: "call", target: "s", ms: 2, body: [] }, {
      kind: "call",
      target: "t",
      body: [{ kind: "mark" }, {
        kind: "call",
        target: "t",
        ms: 21,
        body: [{
          kind: "call",
          target: "t",
          body: [{ kind: "fault", target: "s", ms: 1, fault: { kind: "restartAll", forMs: 500 } }]
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if a shutdown interrupts the prefetch for which a registration waits", {
  seed: 705616,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 100,
  names: ["s", "t"],
  options: { ensure: true },
  hooks: [],
  clients: [
    { node: 1, atMs: 0, body: [{ kind: "call", target: "t", body: [] }] },
    { node: 0, atMs: 0, body: [{ kind: "call", target: "s", body: [] }] },
    { node: 1, atMs: 0, body: [{ kind: "call", target: "t", body: [] }] },
    {
      node: 0,
      atMs: 0,
      body: [{ kind: "inspect", target: "s" }, {
        kind: "fault",
        target: "s",
        fault: { kind: "restartAll", forMs: 15000 }
      }]
    },
    { node: 1, atMs: 0, body: [{ kind: "inspect", target: "s" }] }
  ]
})

holds("the guarantees hold if a turn sets a timer, and crashes with a call that is nested twice", {
  seed: 706434,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s"],
  options: { reentrant: true, snapshot: { every: "call" } },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 300,
    body: [{
      kind: "call",
      target: "s",
      body: [{ kind: "after", key: 0, ms: 5, body: [] }, {
        kind: "call",
        target: "s",
        body: [{ kind: "call", target: "self", body: [{ kind: "sleep", ms: 100 }, { kind: "die", count: 1 }] }]
      }]
    }]
  }]
})

holds("the guarantees hold if a timer comes due while an unregister waits for a send", {
  seed: 706567,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["x", "y"],
  options: {},
  hooks: [{ place: "acquire", skips: 1, times: 1, body: [{ kind: "after", key: 1, ms: 300, body: [] }] }, {
    place: "init",
    times: 4,
    body: [{
      kind: "publish",
      key: 0,
      body: [{ kind: "send", target: "y", variant: "start", body: [{ kind: "unregister", target: "x" }], also: [] }]
    }]
  }],
  clients: [{ node: 1, atMs: 0, body: [{ kind: "join", target: "x", key: 0 }] }, {
    node: 2,
    atMs: 0,
    body: [{ kind: "join", target: "y", key: 0 }, { kind: "reset", target: "x" }]
  }]
})

holds("the guarantees hold if a stream sets a timer after a correction of the state has ended the stream", {
  seed: 702768,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r", "s"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 0,
    body: [{
      kind: "stream",
      target: "r",
      variant: "pull",
      count: 2,
      ms: 20,
      body: [{ kind: "mark" }],
      also: [{
        kind: "call",
        target: "r",
        body: [{
          kind: "call",
          target: "r",
          body: [{ kind: "fault", target: "self", fault: { kind: "correction", forMs: 500 } }]
        }]
      }, { kind: "every", key: 0, ms: 11, body: [] }]
    }]
  }]
})

holds("the guarantees hold if a crashed temporary process moves while its deletion waits for a send", {
  seed: 704405,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["r", "s"],
  options: { restart: "temporary", reentrant: true, ensure: true },
  hooks: [{
    place: "acquire",
    times: 1,
    body: [{
      kind: "after",
      key: 0,
      ms: 1,
      body: [{ kind: "fault", target: "self", ms: 250, fault: { kind: "move", forMs: 500, isLocal: true } }]
    }]
  }, {
    place: "init",
    skips: 1,
    times: 1,
    body: [{
      kind: "after",
      key: 0,
      ms: 1,
      body: [{ kind: "send", target: "s", variant: "start", body: [], also: [] }]
    }]
  }, {
    place: "run",
    times: 2,
    body: [{ kind: "after", key: 1, ms: 0, body: [{ kind: "call", target: "r", body: [{ kind: "die", count: 2 }] }] }]
  }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "call", target: "r", body: [] }] }]
})

holds("the guarantees hold if the handler of a send dies in a linked process", {
  seed: 709004,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w", "x"],
  options: {},
  hooks: [],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "link", key: 1 }] }, {
    node: 0,
    atMs: 9500,
    body: [{
      kind: "call",
      target: "w",
      body: [{
        kind: "send",
        target: "self",
        body: [{ kind: "send", target: "w", variant: "start", body: [{ kind: "die", count: 1 }], also: [] }],
        also: []
      }]
    }]
  }]
})

holds("the guarantees hold if a node leaves while the only replica of its process is full", {
  seed: 704830,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["t"],
  options: { snapshot: { every: "call", replicas: 1 }, ensure: true, index: true },
  hooks: [{ place: "run", times: 1, body: [{ kind: "mark" }] }],
  clients: [{ node: 0, atMs: 0, body: [{ kind: "call", target: "t", body: [] }] }, {
    node: 1,
    atMs: 0,
    body: [{ kind: "fault", target: "t", fault: { kind: "fullNode", forMs: 40000 } }, {
      kind: "fault",
      target: "self",
      ms: 20000,
      fault: { kind: "restartNode", forMs: 15000 }
    }]
  }]
})

holds("the guarantees hold if a node leaves a strict backend while a partition hides the only replica of its process", {
  seed: 704830,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["t"],
  options: { snapshot: { every: "call", replicas: 1 } },
  hooks: [{
    place: "run",
    times: 1,
    body: [{ kind: "sleep", ms: 2000 }, { kind: "mark" }, {
      kind: "fault",
      target: "self",
      ms: 500,
      fault: { kind: "restartNode", forMs: 15000, isLocal: true }
    }]
  }],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{ kind: "fault", target: "t", fault: { kind: "partition", forMs: 40000, isLocal: true } }]
  }]
})

holds("the guarantees hold if the target of a move is killed after a slow init, and `run` has made a last change", {
  seed: 711012,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["s"],
  options: {},
  hooks: [
    {
      place: "stop",
      times: 4,
      body: [{ kind: "fault", target: "self", fault: { kind: "kill", forMs: 3000, isSecond: true } }]
    },
    { place: "init", skips: 1, times: 2, body: [{ kind: "sleep", ms: 4500 }] },
    { place: "run", times: 4, body: [{ kind: "ensuring", body: [{ kind: "wait" }], also: [{ kind: "mark" }] }] }
  ],
  clients: [{ node: 0, atMs: 12000, body: [{ kind: "fault", target: "s", fault: { kind: "move", forMs: 15000 } }] }]
})

holds("renewing a later registration doesn't extend the lease of an earlier one", {
  seed: 730119,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 20,
  names: ["q"],
  options: { lease: 10000, ensure: true },
  hooks: [{
    place: "run",
    times: 2,
    body: [{
      kind: "ensuring",
      body: [{ kind: "renew", target: "self" }, { kind: "wait" }],
      also: [{ kind: "call", target: "self", body: [] }]
    }]
  }],
  clients: [{ node: 1, atMs: 0, body: [{ kind: "call", target: "q", body: [] }] }]
})

holds("the guarantees hold if a fork outlives a process whose `run` delays the stop hook", {
  seed: 740043,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["u"],
  options: { idleTimeout: 30 },
  hooks: [{
    place: "run",
    times: 1,
    body: [{
      kind: "call",
      target: "self",
      body: [{ kind: "fork", variant: "detached", body: [{ kind: "sleep", ms: 6000 }, { kind: "mark" }] }]
    }, { kind: "uninterruptible", body: [{ kind: "sleep", ms: 6000 }] }]
  }],
  clients: []
})

holds("the guarantees hold if a cycle of calls fails in the millisecond of a shutdown", {
  seed: 741243,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["r", "s"],
  options: {},
  hooks: [],
  clients: [{
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "s",
      body: [{ kind: "relay", body: [{ kind: "call", target: "r", body: [{ kind: "relay", body: [] }] }] }, {
        kind: "fault",
        target: "s",
        fault: { kind: "restartAll", forMs: 40000, isLocal: true }
      }]
    }]
  }, { node: 0, atMs: 1500, body: [{ kind: "call", target: "r", body: [] }] }]
})

holds("a repeated delivery doesn't block the deletion of its sender", {
  seed: 756420,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["t", "u"],
  options: {},
  hooks: [{
    place: "acquire",
    times: 2,
    body: [{
      kind: "after",
      key: 0,
      ms: 0,
      body: [
        { kind: "cron", key: 0, ms: 1000, body: [{ kind: "sleep", ms: 33000 }, { kind: "unregister", target: "u" }] },
        { kind: "send", target: "t", variant: "start", body: [], also: [] },
        { kind: "fault", target: "self", fault: { kind: "databaseOutage", forMs: 3000, isLocal: true } }
      ]
    }]
  }],
  clients: [{
    node: 0,
    atMs: 3,
    body: [{
      kind: "read",
      target: "t",
      body: [{
        kind: "call",
        target: "t",
        body: [{
          kind: "send",
          target: "u",
          variant: "start",
          body: [{ kind: "stream", target: "t", variant: "pull", count: 1, ms: 5, body: [], also: [] }, {
            kind: "send",
            target: "t",
            body: [{ kind: "stream", target: "u", variant: "pull", count: 1, ms: 0, body: [] }],
            also: []
          }],
          also: []
        }]
      }]
    }]
  }]
})

holds("a removal from an empty collection doesn't count as a partly applied call", {
  seed: 755721,
  backend: "strict",
  durable: true,
  nodes: 2,
  storeMs: 2,
  names: ["w"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 0,
    atMs: 18000,
    body: [{
      kind: "call",
      target: "w",
      body: [{ kind: "remove", key: 2 }, {
        kind: "relay",
        body: [{ kind: "call", target: "w", body: [] }, {
          kind: "call",
          target: "w",
          body: [{
            kind: "keyedCall",
            target: "self",
            key: 1,
            body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 3000 } }, {
              kind: "fault",
              target: "self",
              fault: { kind: "restartNode", forMs: 40000, isLocal: true }
            }]
          }]
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if a fork sets a timer after a move has captured the timers", {
  seed: 751893,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["s"],
  options: { reentrant: true },
  hooks: [],
  clients: [{
    node: 1,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "s",
      body: [{
        kind: "call",
        target: "self",
        body: [{
          kind: "after",
          key: 0,
          ms: 1200,
          body: [{ kind: "fault", target: "self", fault: { kind: "move", forMs: 40000, isLocal: true } }]
        }]
      }, { kind: "sleep", ms: 1200 }]
    }, {
      kind: "call",
      target: "s",
      body: [{
        kind: "call",
        target: "self",
        body: [{
          kind: "call",
          target: "self",
          body: [{ kind: "call", target: "self", body: [{ kind: "sleep", ms: 1200 }] }, {
            kind: "fork",
            variant: "scoped",
            body: [{ kind: "after", key: 1, ms: 10, body: [] }]
          }]
        }]
      }]
    }]
  }]
})

holds("the guarantees hold if a node shuts down during the pause of a linked process", {
  seed: 756977,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["q", "r"],
  options: { restartLimit: { max: 1, within: 60000 } },
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [
    { node: 0, atMs: 0, body: [{ kind: "link", key: 1 }] },
    { node: 0, atMs: 9500, body: [{ kind: "call", target: "q", body: [{ kind: "die", count: 1 }] }] },
    { node: 0, atMs: 8000, body: [{ kind: "call", target: "q", body: [{ kind: "die", count: 2 }] }] },
    {
      node: 0,
      atMs: 13000,
      body: [{ kind: "fault", target: "q", fault: { kind: "serviceOutage", forMs: 3000 } }, {
        kind: "fault",
        target: "r",
        ms: 2700,
        fault: { kind: "restartAll", forMs: 15000 }
      }]
    }
  ]
})

holds("the guarantees hold if a lease expires during the cleanup", {
  seed: 752203,
  backend: "gossip",
  durable: true,
  nodes: 2,
  storeMs: 100,
  names: ["r", "s", "t"],
  options: { lease: 2000 },
  hooks: [{
    place: "stop",
    times: 4,
    body: [{ kind: "fault", target: "self", fault: { kind: "lostWrites", forMs: 3000, isSecond: true } }]
  }, {
    place: "singleton",
    times: 4,
    body: [{ kind: "fault", target: "self", fault: { kind: "rejectedMove", forMs: 40000 } }]
  }],
  clients: []
})

holds("the guarantees hold if a handler responds while its process fails through a link", {
  seed: 754580,
  backend: "strict",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["t", "u"],
  options: { reentrant: true, ensure: true },
  hooks: [{
    place: "acquire",
    times: 1,
    body: [{ kind: "resource", variant: "dies", body: [{ kind: "sleep", ms: 5500 }] }, { kind: "sleep", ms: 9000 }]
  }],
  clients: [
    {
      node: 1,
      atMs: 0,
      body: [{ kind: "call", target: "t", body: [] }, { kind: "call", target: "u", body: [] }, { kind: "link", key: 0 }]
    },
    { node: 1, atMs: 20000, body: [{ kind: "call", target: "t", body: [{ kind: "die", count: 2 }] }] },
    {
      node: 1,
      atMs: 20000,
      body: [{
        kind: "call",
        target: "u",
        body: [{
          kind: "call",
          target: "t",
          body: [{ kind: "call", target: "t", body: [{ kind: "die", count: 1 }] }]
        }, { kind: "mark" }]
      }]
    },
    { node: 0, atMs: 8000, body: [{ kind: "call", target: "u", body: [{ kind: "sleep", ms: 9000 }] }] },
    { node: 1, atMs: 8000, body: [{ kind: "call", target: "u", body: [{ kind: "die", count: 1 }] }] },
    { node: 1, atMs: 8000, body: [{ kind: "call", target: "t", body: [] }] },
    {
      node: 1,
      atMs: 9500,
      body: [{ kind: "call", target: "t", body: [{ kind: "die", count: 1 }] }, {
        kind: "call",
        target: "u",
        body: [{ kind: "call", target: "t", body: [{ kind: "die", count: 2 }] }, {
          kind: "call",
          target: "t",
          body: [{ kind: "die", count: 1 }]
        }, { kind: "call", target: "u", body: [{ kind: "die", count: 1 }] }]
      }]
    }
  ]
})

holds("the guarantees hold if the messages of due timers fill a mailbox", {
  seed: 759136,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["v"],
  options: { mailboxCapacity: 2, idleTimeout: 1000 },
  hooks: [{
    place: "run",
    times: 4,
    body: [{ kind: "resource", body: [{ kind: "sleep", ms: 4500 }] }, {
      kind: "ensuring",
      body: [{ kind: "wait" }],
      also: [{ kind: "after", key: 0, ms: 0, body: [] }, { kind: "after", key: 1, ms: 10, body: [] }]
    }]
  }],
  clients: [{ node: 0, atMs: 5000, body: [{ kind: "read", target: "v", body: [] }] }]
})

holds("the guarantees hold if the only node that knows a removed alias stops while the other node is stalled", {
  seed: 780901,
  backend: "gossip",
  durable: false,
  nodes: 2,
  storeMs: 2,
  names: ["q", "r"],
  options: {},
  hooks: [{ place: "singleton", times: 4, body: [] }],
  clients: [{
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "r",
      body: [{ kind: "call", target: "q", body: [{ kind: "setMetadata", target: "r" }] }, {
        kind: "unalias",
        target: "r",
        key: 0
      }]
    }]
  }, {
    node: 0,
    atMs: 1500,
    body: [{ kind: "alias", target: "r", key: 0 }, {
      kind: "fault",
      target: "self",
      fault: { kind: "stall", forMs: 40000 }
    }, { kind: "fault", target: "singleton", ms: 20000, fault: { kind: "restartNode", forMs: 15000 } }]
  }]
})

holds("a crash during a batch of sends rolls back the earlier send, which then takes effect once", {
  seed: 790919,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["w", "x", "y"],
  options: {},
  hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
  clients: [{
    node: 0,
    atMs: 3600,
    body: [{ kind: "fault", target: "self", fault: { kind: "serviceOutage", forMs: 3000 } }]
  }, {
    node: 0,
    atMs: 1500,
    body: [{
      kind: "call",
      target: "y",
      body: [{ kind: "unregister", target: "x" }, {
        kind: "race",
        body: [{
          kind: "call",
          target: "w",
          body: [{ kind: "link", key: 1 }, {
            kind: "uninterruptible",
            body: [{ kind: "link", key: 0 }, { kind: "unregister", target: "y" }]
          }]
        }],
        also: [{ kind: "unregister", target: "x" }, {
          kind: "send",
          target: "x",
          variant: "start",
          body: [{ kind: "mark" }],
          also: []
        }, { kind: "send", target: "x", body: [{ kind: "call", target: "w", body: [] }], also: [] }]
      }]
    }]
  }]
})
