// A simulation needs the process's only worker thread for itself: see VirtualClock.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
[assembly: AssemblyFixture(typeof(SingleWorker))]
