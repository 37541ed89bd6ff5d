//! Rust bindings for the black-box level of sim.h; see sim/docs/testing/webassembly.md.
//!
//! Copy this file into a crate of type cdylib, implement [`Server`], and name your type in
//! [`server!`]. The bindings are tested with Rust 1.96, edition 2024, and wasm32-unknown-unknown.
#![allow(dead_code)]

use std::time::Duration;

/// One server, from its start until its next crash. No method may wait.
pub trait Server: Sized + 'static {
    /// Starts the server. Only its files survive a crash.
    fn boot(config: &Config) -> Self;
    /// Handles a message that another server passed to [`send`].
    fn message(&mut self, from: u32, data: &[u8]);
    /// Replicates a command, rejects it with [`reject`], or drops it.
    fn submit(&mut self, request: u64, command: &[u8]);
    /// Handles the expiration of a timer; see [`set_timer`].
    fn timer(&mut self, _timer: u32) {}
    /// Handles the loss of a message that the server has sent since it started.
    fn lost(&mut self, _to: u32, _data: &[u8]) {}
    /// Handles the completion of the oldest unfinished [`begin_sync`].
    fn synced(&mut self) {}
    /// May [`print`] why the server, or a follower of it, made no progress. The run has ended.
    fn stuck(&mut self) {}
    /// Returns the fields of a message that was passed to [`send`], for the report of a failure.
    /// It is called after the run, when no server exists.
    fn describe(_name: &str, _data: &[u8]) -> String {
        String::new()
    }
}

/// A server's identity and the scenario's Raft settings, which the server may ignore.
#[repr(C)]
#[derive(Clone, Copy, Debug)]
pub struct Config {
    /// The server's ID, from 1 to `servers`.
    pub id: u64,
    /// The number of servers, all of which are voters.
    pub servers: u64,
    /// Nonzero if the server has crashed before.
    pub restarted: u64,
    pub min_election_ns: u64,
    pub max_election_ns: u64,
    pub heartbeat_ns: u64,
    /// The number of entries between snapshots, or 0 for no snapshots.
    pub snapshot_every: u64,
    pub trailing_entries: u64,
    pub snapshot_chunk: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Follower = 1,
    Candidate,
    Leader,
}

/// Sends data to a server. The name appears in timelines and is not delivered.
pub fn send(to: u32, name: &str, data: &[u8]) {
    unsafe { imports::transmit(to, name.as_ptr(), name.len(), data.as_ptr(), data.len()) }
}

/// Makes a timer expire once, replacing any earlier setting.
pub fn set_timer(timer: u32, after: Duration) {
    unsafe { imports::set_timer(timer, i64::try_from(after.as_nanos()).unwrap_or(i64::MAX)) }
}

pub fn cancel_timer(timer: u32) {
    unsafe { imports::set_timer(timer, -1) }
}

/// Returns the server's monotonic clock.
pub fn now() -> Duration {
    Duration::from_nanos(unsafe { imports::now() })
}

/// Returns 32 random bits, which depend only on the run's seed.
pub fn random() -> u32 {
    unsafe { imports::random() }
}

/// Returns the contents of a file, which are empty if it does not exist.
pub fn load(file: &str) -> Vec<u8> {
    fetch(unsafe { imports::load(file.as_ptr(), file.len()) })
}

/// Appends data to a file. The write is atomic. A crash may lose the writes that no sync covers,
/// but never reorders them.
pub fn append(file: &str, data: &[u8]) {
    unsafe { imports::append(file.as_ptr(), file.len(), data.as_ptr(), data.len()) }
}

/// Like [`append`], but replaces the contents of the file.
pub fn replace(file: &str, data: &[u8]) {
    unsafe { imports::replace(file.as_ptr(), file.len(), data.as_ptr(), data.len()) }
}

/// Makes all earlier writes durable, like a blocking fsync. It returns at once, but later calls
/// take effect, and further events arrive, only after the sync has completed.
pub fn sync() {
    unsafe { imports::sync() }
}

/// Starts to make all earlier writes durable while the server keeps running.
pub fn begin_sync() {
    unsafe { imports::begin_sync() }
}

/// Applies a committed command to the simulator's state machine, which responds to the client.
/// Indexes start at 1 and must increase. They may skip the implementation's own entries. An empty
/// command is ignored.
pub fn applied(index: u64, command: &[u8]) {
    unsafe { imports::applied(index, command.as_ptr(), command.len()) }
}

/// Tells the client that the command of a request will never be applied.
pub fn reject(request: u64) {
    unsafe { imports::reject(request) }
}

/// Returns the state of the state machine, including its last applied index.
pub fn snapshot() -> Vec<u8> {
    fetch(unsafe { imports::get_snapshot() })
}

/// Replaces the state machine with a snapshot from any server. The state machine is empty after
/// each start, so a server must restore a snapshot or apply its log again.
pub fn restore(snapshot: &[u8]) {
    unsafe { imports::restore(snapshot.as_ptr(), snapshot.len()) }
}

/// Reports the server's role and term. Calling it is optional. It lets the simulator check
/// Election Safety, direct clients to the leader, and inject faults into the leader.
pub fn report_role(role: Role, term: u64) {
    unsafe { imports::report_role(role as u32, term) }
}

/// Returns the value of a key in the scenario's guest.settings.
pub fn setting(name: &str) -> Option<String> {
    let size = unsafe { imports::setting(name.as_ptr(), name.len()) };
    (size != usize::MAX).then(|| String::from_utf8_lossy(&fetch(size)).into_owned())
}

/// Adds a line to the trace.
pub fn print(line: &str) {
    unsafe { imports::print(line.as_ptr(), line.len()) }
}

/// Ends the run with a failed assertion. Sweeps group failures by its name.
pub fn fail(name: &str, message: &str) -> ! {
    unsafe { imports::fail(name.as_ptr(), name.len(), message.as_ptr(), message.len()) }
    unreachable!()
}

/// Returns the result of the last import that returned a size.
fn fetch(size: usize) -> Vec<u8> {
    let mut data = vec![0; size];
    unsafe { imports::result(data.as_mut_ptr()) }
    data
}

/// Defines the module's exports for a type that implements [`Server`]. The crate's root must
/// declare this file as `mod sim`.
macro_rules! server {
    ($server:ty) => {
        const _: () = {
            use std::cell::RefCell;
            use $crate::sim::{Config, Server};

            thread_local! {
                static SERVER: RefCell<Option<$server>> = const { RefCell::new(None) };
                static ROOM: RefCell<Vec<u64>> = const { RefCell::new(Vec::new()) };
            }

            fn with(f: impl FnOnce(&mut $server)) {
                SERVER.with_borrow_mut(|server| f(server.as_mut().unwrap()))
            }

            unsafe fn bytes<'a>(at: *const u8, size: usize) -> &'a [u8] {
                unsafe { std::slice::from_raw_parts(at, size) }
            }

            #[unsafe(no_mangle)]
            extern "C" fn interface_2() {}

            // Returns a buffer for the arguments of the simulator's next call.
            #[unsafe(no_mangle)]
            extern "C" fn room(size: usize) -> *mut u64 {
                ROOM.with_borrow_mut(|room| {
                    room.resize(room.len().max(size / 8 + 1), 0);
                    room.as_mut_ptr()
                })
            }

            #[unsafe(no_mangle)]
            extern "C" fn on_boot(config: &Config) {
                std::panic::set_hook(Box::new(|info| $crate::sim::print(&info.to_string())));
                SERVER.set(Some(<$server as Server>::boot(config)))
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn on_message(from: u32, at: *const u8, size: usize) {
                with(|s| Server::message(s, from, unsafe { bytes(at, size) }))
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn on_submit(request: u64, at: *const u8, size: usize) {
                with(|s| Server::submit(s, request, unsafe { bytes(at, size) }))
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn on_lost(to: u32, at: *const u8, size: usize) {
                with(|s| Server::lost(s, to, unsafe { bytes(at, size) }))
            }

            #[unsafe(no_mangle)]
            extern "C" fn on_timer(timer: u32) {
                with(|s| Server::timer(s, timer))
            }

            #[unsafe(no_mangle)]
            extern "C" fn on_synced() {
                with(Server::synced)
            }

            #[unsafe(no_mangle)]
            extern "C" fn on_stuck() {
                with(Server::stuck)
            }

            #[unsafe(no_mangle)]
            unsafe extern "C" fn on_describe(name: *const u8, len: usize, at: *const u8, size: usize) {
                let (name, data) = unsafe { (bytes(name, len), bytes(at, size)) };
                $crate::sim::print(&<$server as Server>::describe(&String::from_utf8_lossy(name), data))
            }
        };
    };
}
pub(crate) use server;

mod imports {
    #[link(wasm_import_module = "sim")]
    unsafe extern "C" {
        pub fn transmit(to: u32, name: *const u8, name_size: usize, data: *const u8, size: usize);
        pub fn set_timer(timer: u32, after: i64);
        pub fn now() -> u64;
        pub fn random() -> u32;
        pub fn load(file: *const u8, file_size: usize) -> usize;
        pub fn append(file: *const u8, file_size: usize, data: *const u8, size: usize);
        pub fn replace(file: *const u8, file_size: usize, data: *const u8, size: usize);
        pub fn sync();
        pub fn begin_sync();
        pub fn applied(index: u64, command: *const u8, size: usize);
        pub fn reject(request: u64);
        pub fn get_snapshot() -> usize;
        pub fn restore(snapshot: *const u8, size: usize);
        pub fn report_role(role: u32, term: u64);
        pub fn setting(name: *const u8, size: usize) -> usize;
        pub fn result(into: *mut u8);
        pub fn print(line: *const u8, size: usize);
        pub fn fail(name: *const u8, name_size: usize, message: *const u8, size: usize);
    }
}
