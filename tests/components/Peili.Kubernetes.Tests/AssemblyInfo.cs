using Peili.TestSupport.Kubernetes;

[assembly: AssemblyFixture(typeof(SharedApiServer))]
