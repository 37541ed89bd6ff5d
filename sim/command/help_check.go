package command

// checkHelp is the page of sim check in [helpPages].
const checkHelp = `    sim check history.edn
    sim check results/latest

Check tests whether a client history is linearizable: whether the responses are consistent with some
sequential order in which each request takes effect between its call and its return. If not, it
reports the first response that no order explains, and the values that the key could have had.

Use it to test any store, including a Raft implementation that does not run in the simulator, such
as hashicorp/raft: record your clients' requests and responses while you crash servers. For the
checks that apply to simulated runs, see sim help checks.

HISTORY is a file in one of these formats, a directory that contains one, or - for stdin:

    JSON lines       one request per line; see sim help formats for an example. The operations are
                     get, write, append, clear, cas (compare-and-set), put (fails if the key
                     exists), delete (fails if the key is missing), and acquire and release for
                     locks
    history.edn      a Jepsen history, in EDN or JSON, of registers (:read, :write, :cas), lists
                     (:read, :append), or locks (:acquire, :release), with one key or many ([key
                     value] in :value, or a field :key). A :read of nil means that the key does not
                     exist. As in Porcupine's files, :get and :put are :read and :write, and :get
                     may return appended strings joined together. Value versions, as in the etcd
                     tests, and fencing tokens are ignored. Semaphores and reentrant locks are not
                     supported
    history.jsonl    the history of a saved run

{flags}

Any other Jepsen operation has no model, and is reported as unchecked. Unless it fails, it may later
change every key in its :value. Those keys are checked up to its invocation, and later requests are
left out.

A process is ignored if its name contains nemesis, or if it has a name and only faults, such as
:kill, that name no key. One with a name such as chaos may have other operations too, if the rest of
the history is linearizable, but not if it completes a client's operation, such as :add. The verdict
names each ignored process and its values of :f.

The exit code is 0 if the history is linearizable, 1 if it is not, and 2 if the input is not a valid
history. It is 3 (inconclusive) if there are too many orders to try, if the history lacks earlier
requests, if requests are left out, or if an operation without a model has completed with :ok.

Each key is checked separately, so 1,000 keys with 100 requests each are fast, while the same
requests on one key may be inconclusive. Unique values in writes help to detect more violations.
`
