// A simulation needs the process's only worker thread for itself: see VirtualClock.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
[assembly: AssemblyFixture(typeof(SingleWorker))]
