using Peili.TestSupport.Kubernetes;

// Nodes and RegistryMirrors belong to the whole cluster, so one test has it at a time.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
[assembly: AssemblyFixture(typeof(SharedControlPlane))]
