using Peili.Delivery;
using Peili.Kubernetes.Models;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Drains;
using Peili.Operator.Images;
using Peili.Operator.Installation;
using Peili.Operator.Loading;
using Peili.Operator.Resources;
using Peili.Operator.Workloads;

namespace Peili.Operator.Hosting;

/// <summary>Maps changes of objects and of the agents' reports to items of the controllers' queues, in one method per controller.</summary>
internal sealed class Watches(
    ClusterCache cache,
    ControllerQueues queues,
    AgentReports reports,
    AgentPoller poller,
    WorkloadCache workloads,
    Refusals refusals,
    ReconcileFailures failures,
    InstallationController installation,
    ImageSetController imageSets,
    LoadInputs loadInputs,
    OperatorOptions options)
{
    /// <summary>The plugin labels the first nodes just after it has written the ConfigMap of Peili's own images.</summary>
    private static readonly TimeSpan s_labelDelay = TimeSpan.FromSeconds(2);

    /// <summary>Without ImageSets, only an agent with an outdated list needs anything, and that is not urgent.</summary>
    private static readonly TimeSpan s_cleanupDelay = TimeSpan.FromSeconds(5);

    /// <summary>Subscribes to all changes. Informers also report the objects that exist already.</summary>
    public void Subscribe()
    {
        WatchForInstallation(queues.Installation);
        WatchForMirrors(queues.Mirrors);
        WatchForNodes(queues.Nodes);
        WatchForDelivery(queues.Delivery);
        WatchForImageSets(queues.ImageSets);
        WatchForLoadedImages(queues.LoadedImages);
        WatchForDrains(queues.Drains);
    }

    /// <summary>Enqueues each shared item once its view is complete. An empty list raises no event, and a CRD may be missing.</summary>
    public Task EnqueueWhenSyncedAsync(CancellationToken cancellationToken)
    {
        return Task.WhenAll(
            EnqueueAsync(queues.ImageSets, cache.ImageSets.WaitForSyncAsync(cancellationToken)),
            EnqueueAsync(queues.Drains, Task.WhenAll(cache.LoadedImages.WaitForSyncAsync(cancellationToken), poller.AskedAll)),
            EnqueueAsync(queues.LoadedImages, Task.WhenAll(cache.LoadedImages.WaitForSyncAsync(cancellationToken), poller.AskedAll)));

        async Task EnqueueAsync(ControllerQueue queue, Task synced)
        {
            await synced.WaitAsync(cancellationToken);
            queue.Add(ControllerQueue.SharedKey);
        }
    }

    private void WatchForInstallation(ControllerQueue queue)
    {
        queue.Add(options.Namespace);
        cache.Mirrors.SubscribeToSpecs(() => queue.Add(options.Namespace));
        cache.Nodes.Subscribe(_ => queue.AddSoon(options.Namespace));
        SubscribeToInstallationObjects(() => queue.AddSoon(options.Namespace));
        reports.Changed += _ =>
        {
            if (installation.IsRotating)
            {
                queue.AddSoon(options.Namespace);
            }
        };
    }

    private void WatchForMirrors(ControllerQueue queue)
    {
        cache.Mirrors.Subscribe(key => queue.Add(key.Name));
        cache.Nodes.Subscribe(_ => EnqueueAll());
        cache.Statuses.Subscribe(_ => EnqueueAll());
        cache.DaemonSets.Subscribe(_ => EnqueueAll());
        cache.Pods.Subscribe(_ => EnqueueAll());
        SubscribeToInstallationObjects(EnqueueAll);
        reports.OutagesChanged += EnqueueAll;
        reports.BootstrapChanged += EnqueueAll;
        refusals.Changed += EnqueueAll;
        failures.Changed += EnqueueAll;

        void EnqueueAll()
        {
            // A DaemonSet outlives a RegistryMirror whose finalizer was removed by hand.
            var owners = cache.DaemonSets.Items.Values.Select(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel));
            foreach (var name in cache.Mirrors.Items.Keys.Select(key => key.Name).Concat(owners.OfType<string>()))
            {
                queue.AddSoon(name);
            }
        }
    }

    private void WatchForNodes(ControllerQueue queue)
    {
        cache.Mirrors.SubscribeToSpecs(() =>
        {
            foreach (var node in cache.Nodes.Items.Keys)
            {
                queue.Add(node.Name);
            }
        });
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Statuses.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key)?.Spec?.NodeName is { } node)
            {
                queue.Add(node);
            }
        });
        reports.Changed += queue.Add;
    }

    private void WatchForDelivery(ControllerQueue queue)
    {
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(EnqueueIfStuck);

        // The status changes when another node's agent starts, which makes that node a source.
        cache.Mirrors.Subscribe(_ =>
        {
            foreach (var pod in cache.Pods.Items.Keys)
            {
                EnqueueIfStuck(pod);
            }
        });
        cache.ConfigMaps.Subscribe(key =>
        {
            foreach (var node in key.Name == OwnImages.ConfigMap ? cache.Nodes.Items.Keys : [])
            {
                queue.AddAfter(node.Name, s_labelDelay);
            }
        });

        void EnqueueIfStuck(NamespacedName pod)
        {
            if (cache.Pods.Items.GetValueOrDefault(pod) is { IsAgent: true, LacksImage: true, Spec.NodeName: { } node })
            {
                queue.Add(node);
            }
        }
    }

    private void WatchForImageSets(ControllerQueue queue)
    {
        cache.ImageSets.Subscribe(key =>
        {
            queue.AddSoon(ControllerQueue.SharedKey);
            queue.AddSoon(key.Name);
        });
        cache.Pods.Subscribe(key =>
        {
            if (cache.Pods.Items.GetValueOrDefault(key)?.Metadata.Labels?.GetValueOrDefault(PullPod.SetLabel) is { } set)
            {
                queue.AddSoon(set);
            }
        });
        cache.Nodes.Subscribe(_ =>
        {
            EnqueueShared();
            imageSets.EnqueueAll();
        });
        cache.ConfigMaps.Subscribe(_ => EnqueueShared());
        cache.Secrets.Subscribe(_ => imageSets.EnqueueAll());
        cache.Mirrors.SubscribeToSpecs(imageSets.EnqueueAll);
        workloads.Changed += imageSets.EnqueueAll;
        reports.Changed += node =>
        {
            // The shared item enqueues the sets if the node's images have changed.
            EnqueueShared();
            var hasJustFallenSilent = reports.Of(node) is { } report && report.UnreachableSince == report.AskedAt;
            if (hasJustFallenSilent)
            {
                imageSets.EnqueueAll();
            }
        };

        void EnqueueShared()
        {
            if (cache.ImageSets.Items.Count > 0)
            {
                queue.AddSoon(ControllerQueue.SharedKey);
            }
            else
            {
                queue.AddAfter(ControllerQueue.SharedKey, s_cleanupDelay);
            }
        }
    }

    private void WatchForLoadedImages(ControllerQueue queue)
    {
        cache.LoadedImages.Subscribe(key =>
        {
            if (loadInputs.UpdateImage(key))
            {
                queue.Add(ControllerQueue.SharedKey);
            }

            queue.Add(key.Name);
        });
        cache.Mirrors.SubscribeToSpecs(() => queue.Add(ControllerQueue.SharedKey));
        cache.Nodes.Subscribe(key => EnqueueIfChanged(key.Name));
        reports.Changed += EnqueueIfChanged;

        void EnqueueIfChanged(string node)
        {
            if (!loadInputs.Update(node))
            {
                return;
            }

            var loading = reports.Of(node)?.Reply?.Loading;
            if (loading is { Copies.Count: > 0 })
            {
                // The plugin may be waiting for this copy.
                queue.Add(ControllerQueue.SharedKey);
            }
            else if (cache.LoadedImages.Items.Count > 0 || loading is { Version: not 0 })
            {
                // Also without LoadedImages: a node that was down during the last unload returns with its names.
                queue.AddSoon(ControllerQueue.SharedKey);
            }
        }
    }

    private void WatchForDrains(ControllerQueue queue)
    {
        cache.LoadedImages.Subscribe(_ => Enqueue());
        cache.Mirrors.SubscribeToSpecs(Enqueue);
        cache.Pods.Subscribe(EnqueueIfGuard);
        cache.ConfigMaps.Subscribe(EnqueueIfGuard);
        reports.Changed += _ => EnqueueIfLoaded();
        cache.Nodes.Subscribe(key =>
        {
            if (cache.Nodes.Items.GetValueOrDefault(key) is { IsLeaving: true })
            {
                // The budgets already hold all drains but one. That one evicts its guard at once, unless the rules change first.
                queue.AddSoon(ControllerQueue.SharedKey);
            }
            else
            {
                EnqueueIfLoaded();
            }
        });

        void EnqueueIfGuard(NamespacedName key)
        {
            if (key.Name.StartsWith(GuardPod.Name, StringComparison.Ordinal))
            {
                Enqueue();
            }
        }

        void EnqueueIfLoaded()
        {
            if (cache.LoadedImages.Items.Count > 0)
            {
                Enqueue();
            }
        }

        // A drain may follow a load or an uncordon at once. A plan reads all images and nodes, so the delay grows with them.
        void Enqueue() => queue.AddAfter(
            ControllerQueue.SharedKey, TimeSpan.FromMilliseconds(20 + cache.LoadedImages.Items.Count + (cache.Nodes.Items.Count * 0.4)));
    }

    private void SubscribeToInstallationObjects(Action changed)
    {
        cache.Secrets.Subscribe(_ => changed());
        cache.ConfigMaps.Subscribe(_ => changed());
        cache.Services.Subscribe(_ => changed());
        cache.ServiceAccounts.Subscribe(_ => changed());
        cache.Namespaces.Subscribe(_ => changed());
    }
}
