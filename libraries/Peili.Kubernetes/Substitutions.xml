<linker>
  <!--
    For the native programs. KubernetesClient's constructor sets up JSON options that only its typed requests use, and Peili sends none.
    The set-up alone keeps the serializers of all Kubernetes models: a third of a program, and half of its compile time.
    Delete this file before you use a typed request or KubernetesJson.
  -->
  <assembly fullname="KubernetesClient.Aot">
    <type fullname="k8s.KubernetesJson">
      <method signature="System.Void .cctor()" body="stub" />
      <method signature="System.Void AddJsonOptions(System.Action`1&lt;System.Text.Json.JsonSerializerOptions&gt;)" body="stub" />
    </type>
  </assembly>
</linker>
