# lib/meson.build adds leader/, which stands on the cluster's member.
foreach part : ['order', 'application', 'bench', 'client']
    subdir(part)
endforeach
